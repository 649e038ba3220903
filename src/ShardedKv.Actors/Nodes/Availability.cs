using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>Whether this node can serve: what its supervisors hear, and the region, which refuses at once what could only wait in vain.</summary>
internal sealed class Availability(IActorRef region, SharedFence fence, ClusterEntry entry, PeerTable peers, LocalReplicas<IActorRef> replicas, StatusCollector status)
{
    private const string Stopping = "this node is stopping";
    private const string Stopped = "this node has stopped";

    // Of other nodes, that are there: one that takes longer has nothing to offer to a client.
    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(1);

    private StopAccepting _told = new(null);
    private bool _isLeaving;
    private bool _isClosed;

    /// <summary>Clients had better go elsewhere, and those that come are served.</summary>
    public void Leave() => _isLeaving = true;

    /// <summary>For good. The region goes on without the node, and refuses whatever it is still asked.</summary>
    public void Close()
    {
        _isLeaving = _isClosed = true;
        region.Tell(new StopAccepting(Stopped));
    }

    /// <summary>For a region that has forgotten whether it takes requests.</summary>
    public void TellAgain() => region.Tell(_isClosed ? new StopAccepting(Stopped) : _told);

    /// <summary>The cluster, or who of it is there, has changed.</summary>
    public void Look()
    {
        var now = new StopAccepting(entry.Refusal(isAlone: peers.There.Count == 0), entry.Drained is not null);
        if (!_isClosed && now != _told)
        {
            _told = now;
            region.Tell(now);
        }
    }

    /// <summary>What this node can say of its health without asking another.</summary>
    /// <param name="isMember">As in <see cref="NodeHealth"/>.</param>
    public NodeHealth Own(MetaState? meta, bool isMember, string? waitingFor, string? fragility)
    {
        var known = _isLeaving
            ? new NodeHealth.NotServing(Stopping) { IsStopping = true }
            : HealthRules.Of(meta, isMember, entry.WaitingFor, replicas.Leaderless, replicas.Behind, entry.IsOver)
                .ForRollouts(waitingFor, fragility);
        if (known is NodeHealth.NotServing missing && !_isLeaving && entry.IsOver is null
            && peers.Isolation is { } isolation)
        {
            known = new NodeHealth.NotServing($"{missing.Reason}; {isolation}");
        }

        var health = known.Behind(fence.Now);
        return health is NodeHealth.Serving serving && meta?.IsReadOnly(status.Self) == true
            ? HealthRules.OfReadOnly(serving, meta, replicas, node => peers.LinkThatIsUp(node) is not null)
            : health;
    }

    public void Answer(
        IActorRef asker,
        MetaState? meta,
        bool isMember,
        (string? WaitingFor, string? Fragility) rollout,
        Func<NodeReport> own,
        Func<StatusCollector.Picture> picture)
    {
        var health = Own(meta, isMember, rollout.WaitingFor, status.Network.WithFragility(rollout.Fragility));
        if (health is NodeHealth.Serving serving && HealthRules.NeedsReports(serving, meta!, status.Self, replicas))
        {
            status.Ask(
                seen => Tell(HealthRules.WithReports(serving, seen, replicas.KnowsLeader).Behind(fence.Now)),
                StatusWait,
                own,
                picture);
        }
        else
        {
            Tell(health);
        }

        void Tell(NodeHealth answer) => asker.Tell(status.Network.AddTo(answer, peers.There));
    }
}
