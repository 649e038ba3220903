using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Whom a replica whose store is withdrawn asks for another one: its group's other members, one after the other. Pure.</summary>
/// <remarks>Any member's store will do, since stores hold committed entries only. One that lies before this log's start is found at the recovery, and another
/// is fetched.</remarks>
/// <param name="first">The member's node to ask before the others; null: any.</param>
internal sealed class StoreSources(ReplicaId self, NodeName? first)
{
    private int tries;

    /// <param name="nodes">Of the group's replicas as they are now: who was replaced meanwhile has no store any more.</param>
    /// <param name="readOnly">These are asked last, because they may be far away, far behind or absent.</param>
    /// <returns>Null: the group has no other member.</returns>
    public ReplicaId? Next(ImmutableSortedDictionary<ReplicaId, NodeName> nodes, params ReplicaId[] readOnly)
    {
        var sources = nodes.Where(known => known.Key != self)
            .OrderBy(known => readOnly.Contains(known.Key))
            .ThenBy(known => known.Value == first ? 0 : 1)
            .Select(known => known.Key)
            .ToList();
        return sources.Count == 0 ? null : sources[tries++ % sources.Count];
    }
}
