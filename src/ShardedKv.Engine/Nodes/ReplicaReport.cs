using System.Collections.Immutable;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Store;
using ShardedKv.Raft;

namespace ShardedKv.Core.Nodes;

/// <summary>What a replica says of itself, when it changes.</summary>
/// <param name="HandOffs">Null for the meta group.</param>
/// <param name="Copies">How far its copies are, where it leads.</param>
/// <param name="Sizes">Keys and bytes of the shards that it serves, as it last counted them while it led.</param>
internal sealed record ReplicaReport(
    GroupId Group,
    ReplicaStatus Status,
    HandOffView? HandOffs,
    ImmutableArray<CopyProgress> Copies,
    ImmutableSortedDictionary<ShardId, RangeSize> Sizes)
{
    /// <summary>The version of the placement that it brings its group's members to when it leads; 0: it knows none.</summary>
    public long PlacementVersion { get; init; }

    /// <summary>As in <see cref="Replicas.CatchUp"/>.</summary>
    public bool IsLevel { get; init; }
}
