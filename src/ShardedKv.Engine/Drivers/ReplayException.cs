namespace ShardedKv.Engine.Drivers;

/// <summary>Thrown when a replica's data on disk is inconsistent, so that the replica must not start.</summary>
internal sealed class ReplayException(string message) : Exception(message)
{
    /// <summary>True if the journal is intact but the store is before the start of the log. Fetching a newer store
    /// repairs this.</summary>
    public bool StoreIsBehind { get; init; }
}
