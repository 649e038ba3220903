using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Meta;

/// <summary>The meta group's reply to a <see cref="MetaCommand"/>. The records in this file are the only
/// cases.</summary>
internal abstract record MetaReply : GroupReply
{
    private protected MetaReply()
    {
    }
}

/// <summary>The command succeeded, and has no result.</summary>
internal sealed record MetaAccepted : MetaReply;

/// <summary>The holder now has this epoch.</summary>
internal sealed record EpochAcquired(long Epoch) : MetaReply;

/// <summary>The group was formed. The placement has the group and replica numbers that were issued.</summary>
internal sealed record GroupFormed(Placement Placement) : MetaReply;

/// <summary>The placement was changed, and this is its new value.</summary>
internal sealed record PlacementChanged(Placement Placement) : MetaReply;

/// <summary>The configuration was published under this number.</summary>
internal sealed record ConfigurationAccepted(ConfigNumber Number) : MetaReply;

/// <summary>The operation is queued or already finished. <see cref="MetaState.OperationOf"/> gives its
/// status.</summary>
internal sealed record OperationAccepted(RequestId Operation) : MetaReply;

/// <summary>Another command came first. The sender must plan again from this configuration, and must acquire a new
/// epoch if it does not hold this one.</summary>
internal sealed record MetaConflict(ConfigNumber Last, long Epoch) : MetaReply;

/// <summary>The command changed nothing, and will be refused again while the state stays the same.</summary>
internal sealed record MetaRefused(string Reason) : MetaReply;
