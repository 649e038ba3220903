using ShardedKv.Core.Meta;
using ShardedKv.Storage;

namespace ShardedKv.Engine.Nodes;

/// <summary>Which replicas g0 places nowhere any more. Deleted by mistake, one is lost for good.</summary>
internal static class ReplicaRemovals
{
    /// <summary>g0 has issued the replica's number and places it no more. A state that is older than the replica does not know it either, and says nothing.</summary>
    /// <remarks>A recovery skips numbers. Those can belong to a group that the old g0 formed in its last moments, after
    /// the data groups had halted, so that group has no data and no placement.</remarks>
    public static bool IsOver(MetaState meta, HostedReplica hosted) =>
        meta.IsDissolved(hosted.Group)
        || (hosted.Replica.Value < meta.NextReplica
            && (meta.Placements.TryGetValue(hosted.Group, out var placement)
                ? placement.Hosted.All(placed => placed.Replica != hosted.Replica)
                : meta.Recovery is not null));
}
