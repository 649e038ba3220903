using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Meta;

/// <summary>Tracks the shards that an operator has moved since the last join or leave. The balancer leaves them
/// alone.</summary>
internal static class PinnedShards
{
    /// <summary>Returns the pinned shards. It also replays the remembered operations, to include moves from before the
    /// upgrade that began to store the set.</summary>
    public static ImmutableSortedSet<ShardId> Of(MetaState state) => state.Operations.Aggregate(state.Pinned, After);

    public static ImmutableSortedSet<ShardId> After(ImmutableSortedSet<ShardId> pinned, Operation operation) =>
        operation switch
        {
            { Outcome: OperationDone, Body: Move { Reason: null } move } => pinned.Add(move.Shard),
            { Outcome: OperationDone, Body: Join or JoinAuto or Leave } => [],
            _ => pinned,
        };
}
