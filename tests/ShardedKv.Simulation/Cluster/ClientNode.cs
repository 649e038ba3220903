using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>Gets the meta group's state for a region over the network, as a node without replicas does.</summary>
internal sealed class ClientNode(World world, NodeName name, SimulatedRegion region, SeededRandom random)
{
    public NodeName Name => name;

    /// <summary>The newest state that the region has; null: none.</summary>
    public MetaState? Meta { get; private set; }

    public void Begin() => world.Time.Every(NodeLinks.HelloInterval, () =>
    {
        var identity = new NodeHello(new NodeRecord(name, default, $"{name}", ""), Cluster: null);
        foreach (var node in world.Nodes)
        {
            world.Cluster!.Send(node.Name, new NodePacket.Hello(identity, IsClient: true));
        }

        var question = new NodePacket.Meta(name, ClusterMessageKind.AskState, MetaFollower.Question(Meta));
        world.Cluster!.Send(random.Pick(world.Nodes).Name, question);
        return true;
    });

    public void Receive(NodePacket packet)
    {
        if (packet is NodePacket.Meta { Kind: ClusterMessageKind.State } message
            && MetaStateCodec.Decode(message.Body) is var state && state.Version > (Meta?.Version ?? 0))
        {
            world.Checks.Meta.FollowedByClient(name, state);
            Meta = state;
            region.Learn(state);
        }
    }
}
