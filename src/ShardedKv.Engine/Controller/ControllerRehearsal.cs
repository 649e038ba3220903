using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Has a controller that nobody heeds look at the cluster as it is, for the reason of <see cref="Engine.Replicas.LeaderRehearsal"/>: the node that comes to lead g0 directs the cluster from
/// then on, and hears meanwhile of new leaders.</summary>
internal static class ControllerRehearsal
{
    /// <returns>What it would have the cluster do; null: nothing.</returns>
    public static ControllerStep? Run(NodeName self, MetaState cluster, BootstrapRecord bootstrap, DirectorSettings settings)
    {
        var controller = new ClusterController(self, settings, spreadsLeaders: true);
        NodeName[] others = [.. cluster.Nodes.Keys.Where(node => node != self)];
        controller.Look(new MonotonicTime(0), new Term(1), cluster, others);
        foreach (var node in cluster.Nodes.Keys)
        {
            controller.Heard(Report(node, cluster));
        }

        return controller.Next(cluster, bootstrap);
    }

    /// <summary>The node that comes first leads whatever it has a part in: there is something to spread.</summary>
    private static NodeFacts Report(NodeName node, MetaState cluster) => new(node)
    {
        FeatureLevel = cluster.FeatureLevel,
        Replicas =
        [
            .. cluster.Placements.Values.SelectMany(placement => placement.Replicas.Where(replica => replica.Node == node).Select(replica => Report(placement, replica))),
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
