using Akka.Actor;
using ShardedKv.Actors.Nodes;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Formation;

/// <summary>Searches for the missing peers of a running node or client, for as long as any is missing.</summary>
/// <param name="node">The actor that has the links.</param>
internal sealed class PeerLookout(FormationMessenger post, IActorRef node)
{
    private readonly PeerSearchBackoff _pace = new();
    private IReadOnlyList<string> _present = [];
    private ClusterId? _cluster;

    /// <summary>Call once per <see cref="PeerSearchBackoff.Tick"/>. The calling actor gets a
    /// <see cref="Presence"/>.</summary>
    public void Tick() => node.Tell(new SearchMessage.WhoIsMissing());

    public void Take(Presence presence)
    {
        (_present, _cluster) = (presence.Addresses, presence.Cluster);
        if (_pace.IsDue(presence.IsPeerMissing))
        {
            post.LookUp();
        }
    }

    /// <summary>After a look-up: asks who is at each address that no connected peer accounts for.</summary>
    public void AskAround()
    {
        foreach (var address in post.Contacts.Except(_present))
        {
            post.Send(address, new DiscoveryBootstrapMessage.Question());
        }
    }

    /// <summary>A node of a cluster has answered. It may be this one's, whose known nodes have all been replaced.
    /// </summary>
    public void Greeted(FirstNode from, DiscoveryBootstrapMessage.Greeting greeting)
    {
        if (_cluster is not { } own || greeting.Store is not { } other || other == own.Value)
        {
            node.Tell(new NodesFound([from]));
        }
    }

    /// <summary>Questions count as well as answers, since the other node's discovery may be ahead of ours.</summary>
    public void Heard(FirstNode from) => node.Tell(new SearchMessage.Found(from.Name, from.Address, post.Contacts));
}
