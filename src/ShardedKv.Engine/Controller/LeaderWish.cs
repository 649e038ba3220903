using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>What an application would have of a leader: that it leads where the application's own part of the work is. <see cref="LeaderSpread"/> has the last word, so who wishes
/// keeps to its evenness.</summary>
internal static class LeaderWish
{
    /// <param name="address"><c>host:port</c> of the node, as the cluster has it.</param>
    /// <param name="fit">How well a node is placed to lead the group; null if all are equally good.</param>
    /// <returns>Null: no member of the group that stays is there, the node is not well placed, or it is no time
    /// to move a leader. The leader itself judges whether the other has caught up.</returns>
    public static LeaderMove? Next(
        MetaState state, GroupId group, string address, Func<Placement, NodeName, LeaderFit>? fit = null)
    {
        if (state.FeatureLevel < FeatureLevels.Members || state.Planned is not null || !state.Placements.TryGetValue(group, out var placement)
            || state.Nodes.Values.FirstOrDefault(node => node.Address == address) is not { } to
            || state.Draining().Contains(to.Name)
            || fit?.Invoke(placement, to.Name) is LeaderFit.Tolerable or LeaderFit.Poor)
        {
            return null;
        }

        return placement.Staying.FirstOrDefault(replica => replica.Node == to.Name && replica.Incarnation == to.Incarnation) is { } replica
            ? new LeaderMove(group, replica.Replica)
            : null;
    }
}
