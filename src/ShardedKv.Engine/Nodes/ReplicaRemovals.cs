using ShardedKv.Core.Meta;
using ShardedKv.Storage;

namespace ShardedKv.Engine.Nodes;

/// <summary>Which replicas g0 places nowhere any more. Deleted by mistake, one is lost for good.</summary>
internal static class ReplicaRemovals
{
    /// <summary>g0 has issued the replica's number and places it no more. A state that is older than the replica does not know it either, and says nothing.</summary>
    public static bool IsOver(MetaState meta, HostedReplica hosted) =>
        meta.IsDissolved(hosted.Group)
        || (hosted.Replica.Value < meta.NextReplica
            && meta.Placements.TryGetValue(hosted.Group, out var placement)
            && placement.Hosted.All(placed => placed.Replica != hosted.Replica));
}
