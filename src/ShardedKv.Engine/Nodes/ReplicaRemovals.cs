using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Decides which of a node's replicas may be deleted. A replica that is deleted by mistake is lost for good.
/// </summary>
internal static class ReplicaRemovals
{
    /// <summary>
    /// Returns whether the replica's group is dissolved, or the meta group has issued the replica's ID and no longer
    /// places it. A state that is older than the replica does not list it either, but proves nothing.
    /// </summary>
    /// <remarks>
    /// A recovery skips IDs. Those can belong to a group that the old meta group formed in its last moments, after the
    /// data groups had halted, so that group has no data and no placement.
    /// </remarks>
    public static bool IsObsolete(MetaState meta, HostedReplica hosted) =>
        meta.IsDissolved(hosted.Group)
        || (hosted.Replica.Value < meta.NextReplica
            && (meta.Placements.TryGetValue(hosted.Group, out var placement)
                ? placement.Hosted.All(placed => placed.Replica != hosted.Replica)
                : meta.Recovery is not null));
}
