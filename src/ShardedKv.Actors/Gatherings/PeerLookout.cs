using Akka.Actor;
using ShardedKv.Actors.Nodes;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Gatherings;

/// <summary>Searches for the missing peers of a running node or client, for as long as any is missing.</summary>
/// <param name="node">The actor that has the links.</param>
/// <param name="isFounder">The node has just founded its cluster. Discovery may have hidden an existing one from it, so
/// it goes on looking for a while.</param>
internal sealed class PeerLookout(GatheringPost post, IActorRef node, bool isFounder = false)
{
    /// <summary>An hour. After that, no wrong clock in another cluster can make this one pass for the younger.
    /// </summary>
    private const int FounderTicksMax = 7_200;

    private readonly SearchPace _pace = new();
    private IReadOnlyList<string> _present = [];
    private int _founderTicks = isFounder ? FounderTicksMax : 0;

    /// <inheritdoc cref="Presence.Cluster"/>
    public ClusterId? Cluster { get; private set; }

    /// <summary>Call once per <see cref="SearchPace.Tick"/>. The calling actor gets a <see cref="Presence"/>.</summary>
    public void Tick() => node.Tell(new SearchMessage.WhoIsMissing());

    public void Take(Presence presence)
    {
        (_present, Cluster) = (presence.Addresses, presence.Cluster);
        var isFounderDue = _founderTicks > 0 && --_founderTicks % SearchPace.PauseTicksMax == 0;
        if (_pace.IsDue(presence.IsPeerMissing) || isFounderDue)
        {
            post.LookUp();
        }
    }

    /// <summary>After a look-up: asks who is at each address that no connected peer accounts for.</summary>
    public void AskAround()
    {
        foreach (var address in post.Contacts.Except(_present))
        {
            post.Send(address, new GatheringMessage.Question());
        }
    }

    /// <summary>A node of a cluster has answered. It may be this one's, whose known nodes have all been replaced.
    /// </summary>
    public void Greeted(FirstNode from, GatheringMessage.Greeting greeting)
    {
        if (Cluster is not { } own || greeting.Store is not { } other || other == own.Value)
        {
            node.Tell(new NodesFound([from]));
        }
        else if (_founderTicks > 0 && greeting.Cluster.Length > 1 && post.Contacts.Contains(from.Address))
        {
            // A node without peers may be a leftover of a cluster that was given up.
            node.Tell(new OtherClusterFound(new ClusterId(other)));
        }
    }

    /// <summary>Questions count as well as answers, since the other node's discovery may be ahead of ours.</summary>
    public void Heard(FirstNode from) => node.Tell(new SearchMessage.Found(from.Name, from.Address, post.Contacts));
}
