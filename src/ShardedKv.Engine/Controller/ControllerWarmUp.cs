using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Controller;

/// <summary>Warms up the JIT compiler by running a throwaway controller on the current state, as
/// <see cref="Engine.Replicas.LeaderWarmUp"/> does for a leader. Otherwise a node would compile the controller's
/// code just when it takes over g0 and also has to learn of other new leaders.</summary>
internal static class ControllerWarmUp
{
    /// <summary>Runs one round of the controller on made-up reports.</summary>
    /// <returns>The step that the controller would take, or null if there is none. It must not be carried
    /// out.</returns>
    public static ControllerStep? Run(
        NodeName self, MetaState cluster, BootstrapRecord bootstrap, PlannerSettings settings)
    {
        var controller = new ClusterController(self, settings, spreadsLeaders: true);
        NodeName[] others = [.. cluster.Nodes.Keys.Where(node => node != self)];
        controller.Observe(new MonotonicTime(0), new Term(1), cluster, others);
        foreach (var node in cluster.Nodes.Keys)
        {
            controller.RecordReport(Report(node, cluster));
        }

        return controller.Next(cluster, bootstrap);
    }

    /// <summary>Makes up a report in which each group is led by its node with the lowest name, so that the code that
    /// spreads leaders has work to do.</summary>
    private static NodeFacts Report(NodeName node, MetaState cluster) => new(node)
    {
        FeatureLevel = cluster.FeatureLevel,
        Replicas =
        [
            .. cluster.Placements.Values.SelectMany(placement => placement.Replicas
                .Where(replica => replica.Node == node)
                .Select(replica => Report(placement, replica))),
        ],
    };

    private static ReplicaFacts Report(Placement placement, ReplicaPlacement replica)
    {
        var leads = replica == placement.Replicas.MinBy(each => each.Node);
        return new ReplicaFacts(placement.Group, replica.Replica, new Term(1), leads)
        {
            Members = leads ? Membership.Of(placement.Staying.Select(each => each.Replica)) : null,
            PlacementVersion = placement.Version,
        };
    }
}
