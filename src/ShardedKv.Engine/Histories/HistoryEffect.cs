using ShardedKv.Core.Bootstrap;

namespace ShardedKv.Engine.Histories;

/// <summary>What a node does after it has met another history.</summary>
internal abstract record HistoryEffect : BootstrapEffect
{
    private HistoryEffect()
    {
    }

    /// <summary>Warn the operator. Both histories go on as before.</summary>
    public sealed record Met(string Warning) : HistoryEffect;

    /// <summary><see cref="KnownHistories.Choice"/> has changed. Save it, and tell the peers.</summary>
    /// <param name="StopReason">Null if the node serves.</param>
    public sealed record Chosen(string? StopReason, bool WasStopped) : HistoryEffect;
}
