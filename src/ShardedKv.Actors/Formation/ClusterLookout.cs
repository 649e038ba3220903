using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Formation;

/// <summary>Tells a running node of other clusters that its discovery lists, and the others of this node's. Discovery
/// may have hidden the two from each other when one of them was founded.</summary>
/// <param name="probe">Asks these addresses with a <see cref="LinkProbe"/>.</param>
internal sealed class ClusterLookout(
    FormationMessenger post, FormationOptions options, IActorRef node, Action<IEnumerable<string>> probe)
{
    private readonly ClusterSearchSchedule _pace = new();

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

    /// <summary>Adds this node's history.</summary>
    public DiscoveryBootstrapMessage.Greeting Complete(DiscoveryBootstrapMessage.Greeting greeting) => greeting with
    {
        Store = _own.History is { IsStopped: false } own ? own.History.Cluster : null,
        TimeOfDay = _own.History is { HasMajority: true } ? _own.History.TimeOfDay : null,
        History = _own.History?.Encode(),
    };

    /// <summary>Call after each look-up. Only a new cluster probes, because no other would act on the answer.</summary>
    public void AskAround()
    {
        string[] strangers = [.. post.Contacts.Except(_own.Addresses)];
        _untold.IntersectWith(strangers);
        if (post.Failure is null && _own is { Cluster: { } own, History.TimeOfDay: { } now }
            && ClusterAges.IsNew(own, now))
        {
            probe(_untold);
        }

        if (!options.MayListOtherStores)
        {
            _untold.UnionWith(strangers);
        }
    }

    public void Greeted(FirstNode from, DiscoveryBootstrapMessage.Greeting greeting)
    {
        if (!post.Lists(from.Address))
        {
            return;
        }

        if (ReportOf(from, greeting) is { } other)
        {
            _untold.Remove(from.Address);
            Report(other);
        }
        else
        {
            _untold.Add(from.Address);
        }
    }

    /// <summary>A single node that leads nothing may be a leftover of a cluster that was given up.</summary>
    public void Probed(PeerWire.Hello answer, ClusterCall call)
    {
        var isSecond = _lastProbed?.Cluster == call.Cluster && _lastProbed.Node != answer.Identity.Node;
        _lastProbed = answer.Identity;
        Report(call.History ?? call.Report with { HasMajority = isSecond || call.Leads });
    }

    private static HistoryReport? ReportOf(FirstNode from, DiscoveryBootstrapMessage.Greeting greeting)
    {
        try
        {
            return HistoryReport.Decode(greeting.History) ?? (greeting.Store is not { } store ? null : new(new(store))
            {
                Node = from.Name.Value,
                TimeOfDay = greeting.TimeOfDay,
                HasMajority = greeting.TimeOfDay is not null,
                IsBlank = true,
            });
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>What this node's own history says counts only on a link, which checks who speaks.</summary>
    private void Report(HistoryReport other)
    {
        if (_own.History is { } own && HistoryRules.RelationOf(own, other) != HistoryRelation.Same)
        {
            var meeting =
                new Meeting(other) { IsWhereOwnClusterIsExpected = true, MayBeIntended = options.MayListOtherStores };
            node.Tell(new HistoryFound(meeting));
        }
    }
}
