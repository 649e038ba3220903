using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Failover;

/// <summary>Carries the messages of the membership protocol. On every node it runs a
/// <see cref="LeaseKeeper{TSender}"/>, and where failover is on it also renews the process's own lease
/// (<see cref="MemberWork"/>).</summary>
/// <remarks>It has a mailbox of its own and waits for no disk, so that a flood of requests costs nobody a lease.
/// </remarks>
internal sealed class FailoverActor(NodeName self, NodeClock clock, IActorRef region, FailoverSettings? settings)
    : UntypedActor, IWithTimers
{
    public const string ActorName = "sharded-kv-failover";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LeaseKeeper<NodeName> _keeper = new(Guid.NewGuid(), static () => new RequestId(Guid.NewGuid()));
    private readonly long _startedAt = clock.Wall;
    private IReadOnlyDictionary<NodeName, IActorRef> _links = new Dictionary<NodeName, IActorRef>();
    private SharedLinkMap? _network;
    private IActorRef? _metaReplica;

    // The meta group of a history that has stopped still runs, but must neither grant leases nor declare members dead.
    private bool _isStopped;
    private MetaState? _meta;
    private MemberWork? _member;
    private TickTimer? _ticks;

    public ITimerScheduler Timers { get; set; } = null!;

    public static IActorRef Start(
        ExtendedActorSystem system, ShardedKvSettings settings, NodeClock clock, IActorRef region)
    {
        var (node, failover) = (settings.Node, settings.Failover);
        var actor = system.SystemActorOf(
            Props.Create(() => new FailoverActor(node, clock, region, failover)).OnRequestThreads(), ActorName);
        if (failover is not null)
        {
            SystemMember.Get(system).Started(actor, clock);
            StoreComparison.Get(system).UsesFailover();
        }

        return actor;
    }

    protected override void PreStart()
    {
        if (settings is not null)
        {
            var actor = Self;
            _member = new MemberWork(settings, SystemMember.Get(Context.System), clock, region, actor, Renew, _log);
            _ticks = new TickTimer(actor, Timers, TickInterval, Tick.Instance, Tick.Backup);
            Context.System.EventStream.Subscribe(actor, typeof(RegionRestarted));
        }
    }

    protected override void PostStop() => _ticks?.Stop();

    // A new actor would know nothing of the generations that were used, or of the cluster.
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "Failover could not handle a {0} message", message.GetType().Name);
            return true;
        }
    }

    protected override void OnReceive(object message)
    {
        _keeper.Links = _network?.Now ?? _keeper.Links;
        switch (message)
        {
            case PeerMessage { Kind: PeerMessageKind.Renewal } renewal:
                _keeper.ReceiveRenewal(renewal.Peer, RenewalMessage.Parser.ParseFrom(renewal.Body.Span), clock.Now);
                break;
            case PeerMessage { Kind: PeerMessageKind.RenewalAnswer } answer:
                _member?.Answered(RenewalAnswerMessage.Parser.ParseFrom(answer.Body.Span));
                break;
            case VerdictsRead { State: { } state } read:
                Confirmed(read, state);
                break;
            case VerdictsRead refused:
                _keeper.ReadRefused(refused.Number);
                break;
            case MetaState meta:
                Update(meta);
                break;
            case LeaderIs leader:
                if (leader.Group == MetaState.MetaGroup && leader.Node == self && _meta is not null)
                {
                    Propose(_keeper.Elected(_meta.Verdicts, clock.Now));
                }

                break;
            case PeerLinks links:
                (_links, _network) = (links.Links, links.Network);
                break;
            case HostedReplicas hosted:
                var replica = hosted.Groups.GetValueOrDefault(MetaState.MetaGroup);
                _metaReplica = replica is { IsStarting: false } started ? started.Actor : null;
                break;
            case StopAccepting stop:
                _isStopped = stop.Reason is not null;
                break;
            case Tick:
                _member?.Tick(isRenewalDue: _ticks!.IsPaused);
                _member?.CheckDistance(_keeper.Links);
                break;
            default:
                if (_member?.Handle(message) != true)
                {
                    Unhandled(message);
                }

                break;
        }

        if (!_isStopped && _metaReplica is not null && _keeper.BeginRead(clock.Now) is { } number)
        {
            _metaReplica.Tell(new ReadVerdicts(number));
        }

        if (message == Tick.Instance)
        {
            _ticks!.Ticked(_member!.IsIdle ? TimeSpan.FromMilliseconds(FailoverTimes.RenewalInterval) : null);
        }
        else if (_member is { IsIdle: false })
        {
            _ticks!.Resume();
        }
    }

    private void Update(MetaState meta)
    {
        if (meta.Version <= _meta?.Version)
        {
            return;
        }

        // A node that starts replays the verdicts of earlier times.
        var news = meta.Verdicts.Latest.Where(
            verdict => verdict.Number > _meta?.Verdicts.Newest && verdict.AtMilliseconds >= _startedAt);
        foreach (var verdict in news)
        {
            _log.Warning("Member {0}", verdict);
        }

        _meta = meta;
        _member?.Update(meta);
        List<(NodeName To, RenewalAnswerMessage Answer)> answers = [];
        _keeper.Committed(meta.Verdicts, clock.Now, answers);
        Send(answers);
    }

    private void Confirmed(VerdictsRead read, MetaState state)
    {
        List<(NodeName To, RenewalAnswerMessage Answer)> answers = [];
        Propose(_keeper.ReadConfirmed(read.Number, state.Verdicts, read.LeaderGap, clock.Now, clock.Wall, answers));
        Send(answers);
    }

    private void Propose(ReplaceVerdicts? change)
    {
        if (change is not null && !_isStopped)
        {
            _metaReplica?.Tell(new ProposeMeta(MetaCommandCodec.Encode(change)));
        }
    }

    private void Send(List<(NodeName To, RenewalAnswerMessage Answer)> answers) =>
        answers.ForEach(answer => Send(answer.To, PeerMessageKind.RenewalAnswer, answer.Answer.ToByteArray()));

    /// <summary>All replicas of the meta group are asked, so a new leader hears from the members at once.</summary>
    private void Renew(RenewalMessage renewal)
    {
        var body = renewal.ToByteArray();
        foreach (var replica in _meta!.Placements[MetaState.MetaGroup].Replicas)
        {
            Send(replica.Node, PeerMessageKind.Renewal, body);
        }
    }

    private void Send(NodeName node, PeerMessageKind kind, byte[] body) =>
        (node == self ? Self : _links.GetValueOrDefault(node))?.Tell(new PeerMessage(node, kind, body));

    private sealed class Tick : IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
        public static readonly Tick Backup = new();
    }
}
