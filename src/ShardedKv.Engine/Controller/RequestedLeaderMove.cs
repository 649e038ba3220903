using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Checks an application's request to move a group's leader to the node where the application does its work.
/// <see cref="LeaderSpread"/> may undo the move, so the application should keep leaders evenly spread.</summary>
internal static class RequestedLeaderMove
{
    /// <summary>Returns the requested transfer if it is allowed. The leader itself checks whether the target has caught
    /// up.</summary>
    /// <param name="address">The target node's <c>host:port</c>, as registered in the cluster.</param>
    /// <param name="fit">Rates a node as the group's leader. Null if all nodes are equally good.</param>
    /// <returns>Null if the node has no staying replica of the group, is being drained or is not well placed. Also null
    /// while a configuration is planned or the feature level is too low.</returns>
    public static LeaderMove? Next(
        MetaState state, GroupId group, string address, Func<Placement, NodeName, LeaderFit>? fit = null)
    {
        if (state.Planned is not null
            || !state.Placements.TryGetValue(group, out var placement)
            || state.Nodes.Values.FirstOrDefault(node => node.Address == address) is not { } to
            || state.Draining().Contains(to.Name)
            || fit?.Invoke(placement, to.Name) is LeaderFit.Tolerable or LeaderFit.Poor)
        {
            return null;
        }

        return placement.Staying.FirstOrDefault(
            replica => replica.Node == to.Name && replica.Incarnation == to.Incarnation) is { } replica
            ? new LeaderMove(group, replica.Replica)
            : null;
    }
}
