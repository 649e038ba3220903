using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Gatherings;

/// <summary>Tells a running node of other clusters that its discovery lists, and the others of this node's. Discovery
/// may have hidden the two from each other when one of them was founded.</summary>
/// <param name="probe">Asks these addresses with a <see cref="LinkProbe"/>.</param>
internal sealed class ClusterLookout(
    GatheringPost post, GatheringOptions options, IActorRef node, Action<IEnumerable<string>> probe,
    ILoggingAdapter log)
{
    /// <summary>So many other clusters are named in the log, each once.</summary>
    private const int LoggedMax = 16;

    private readonly WatchPace _pace = new();
    private readonly HashSet<ClusterId> _logged = [];

    // The addresses that were asked and have not named their cluster.
    private readonly HashSet<string> _untold = [];
    private Presence _own = new(IsPeerMissing: false, []);
    private PeerIdentity? _lastProbed;

    public void Take(Presence presence)
    {
        _own = presence;
        if (presence.Cluster is not null && _pace.IsDue())
        {
            post.LookUp();
        }
    }

    /// <summary>Adds what another cluster needs in order to tell which of the two must yield.</summary>
    public GatheringMessage.Greeting Complete(GatheringMessage.Greeting greeting, string recipient, long runsFor) =>
        greeting with
        {
            Store = _own.Cluster?.Value,
            TimeOfDay = _own.IsClusterWorking ? _own.TimeOfDay : null,
            RunsFor = runsFor,
            ListsRecipient = post.Lists(recipient),
        };

    /// <summary>Call after each look-up. Only a new cluster probes, because no other would act on the answer.</summary>
    public void AskAround()
    {
        string[] strangers = [.. post.Contacts.Except(_own.Addresses)];
        _untold.IntersectWith(strangers);
        if (post.Failure is null && _own.Cluster is { } own && ClusterAges.IsNew(own, _own.TimeOfDay))
        {
            probe(_untold);
        }

        if (!options.MayListOtherStores)
        {
            _untold.UnionWith(strangers);
        }
    }

    public void Greeted(FirstNode from, GatheringMessage.Greeting greeting)
    {
        if (!post.Lists(from.Address))
        {
            return;
        }

        if (greeting.Store is not { } store)
        {
            _untold.Add(from.Address);
            return;
        }

        _untold.Remove(from.Address);
        if (greeting.TimeOfDay is not null)
        {
            var other = new OtherCluster(new ClusterId(store), greeting.TimeOfDay, greeting.ListsRecipient);
            Report(other with { RunsFor = greeting.RunsFor }, from.Address);
        }
    }

    /// <summary>A single node that leads nothing may be a leftover of a cluster that was given up.</summary>
    public void Probed(PeerWire.Hello answer, ClusterId cluster)
    {
        var isSecond = _lastProbed?.Cluster == cluster && _lastProbed.Node != answer.Identity.Node;
        _lastProbed = answer.Identity;
        if (isSecond || !answer.Leads.IsEmpty)
        {
            Report(new OtherCluster(cluster, TimeOfDay: null, IsMutual: false), answer.Identity.Address);
        }
    }

    private void Report(OtherCluster other, string address)
    {
        if (_own.Cluster is not { } own || own == other.Id)
        {
            return;
        }

        node.Tell(new OtherClusterFound(other));
        if (!options.MayListOtherStores && _logged.Count < LoggedMax && _logged.Add(other.Id))
        {
            log.Warning(
                "Discovery lists a node of cluster {0} at {1}, but this node belongs to cluster {2}. "
                + "If clients can reach both, stop the one that should not run",
                other.Id, address, own);
        }
    }
}
