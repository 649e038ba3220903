using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Engine.Histories;

/// <summary>An action that a node must carry out after it has met another history.</summary>
internal abstract record HistoryEffect : BootstrapEffect
{
    private HistoryEffect()
    {
    }

    /// <summary>Warn the operator. Both histories continue as before.</summary>
    public sealed record Met(string Warning) : HistoryEffect;

    /// <summary><see cref="KnownHistories.Choice"/> has changed. Save it, and tell the peers.</summary>
    /// <param name="StopReason">Why the node has stopped serving, or null if it serves.</param>
    public sealed record Chosen(string? StopReason, bool WasStopped) : HistoryEffect;
}
