namespace ShardedKv.Core.Typed;

/// <summary>A store that knows whether it serves requests, without being sent one.</summary>
internal interface IReportsReadiness
{
    /// <summary>The store has not served requests yet, and may still begin to.</summary>
    bool IsStarting { get; }

    /// <summary>The store serves nothing until a backup has been restored. That may take hours, so the time limits of
    /// persistent actors do not count this time.</summary>
    bool IsRestoring { get; }

    /// <summary>Finds out whether the store serves requests now.</summary>
    /// <returns>Null if it does.</returns>
    Task<Unready?> CheckAsync(TimeSpan wait, CancellationToken cancellation);
}

/// <summary>Why a store does not serve requests.</summary>
/// <param name="IsFinal">Waiting does not help.</param>
internal sealed record Unready(string Reason, bool IsFinal = false);
