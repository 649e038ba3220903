using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Chooses the replica from which a replica that has discarded its store fetches a new one. It tries the
/// group's other members round-robin.</summary>
/// <remarks>Any member's store is safe to use, because stores hold only committed entries. If the fetched store is
/// before the start of this replica's log, recovery detects that, and another is fetched.</remarks>
/// <param name="first">The node to try first, or null for no preference.</param>
internal sealed class StoreSources(ReplicaId self, NodeName? first)
{
    private int tries;

    /// <param name="nodes">The nodes of the group's current replicas. A replica that has been replaced no longer has a
    /// store.</param>
    /// <param name="readOnly">The read-only replicas. They are tried last, because they may be far away, far behind or
    /// down.</param>
    /// <returns>The next source, or null if the group has no other member.</returns>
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
