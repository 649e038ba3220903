using ShardedKv.Actors.Status;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Nodes;

/// <summary>Gives a node's core read access to the node's other components.</summary>
internal sealed class NodeSurroundings(NodeSpec spec, NodeParts node) : INodeSurroundings
{
    public ClusterView View => new(
        spec.Clock.Now, node.Peers.Reachable, [.. node.Peers.AllNodes], node.Peers.Clients, null,
        spec.Directory.Bootstrap)
    {
        Stopping = node.Replicas.Disks.Stopping,
        LastPoint = node.Replicas.Disks.LastPoint,
    };

    public LinkMap Links => node.Peers.Network.Now;

    public ApplicationFence Fence => spec.Fence.Current;

    public string? Isolation => node.Peers.IsolationWarning;

    public NodeFacts Facts() => ReportedFacts.Of(node.OwnReport());
}
