using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Serialization;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Regions;

/// <summary>
/// The one door for requests on a node: takes each to its group's leader, here or on another node, and answers it once. All
/// decisions are the <see cref="Router{TClient}"/>'s.
/// </summary>
internal sealed class RegionActor : UntypedActor, IWithTimers
{
    public const string ActorName = "sharded-kv-region";

    // Seven bytes as it is sent.
    private const long FirstNumberMax = 1L << 48;

    private readonly RegionSettings _settings;
    private readonly NodeName _self;
    private readonly NodeClock _clock;
    private readonly RequestInstruments _instruments;
    private readonly NodeGate _gate;
    private readonly DirectReads _direct;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Router<RegionClient> _router;
    private readonly RegionAdmission _admission;
    private readonly OutgoingRequests _outgoing = new();
    private readonly List<RegionAsk> _asks = [];
    private IReadOnlyDictionary<NodeName, IActorRef> _links = new Dictionary<NodeName, IActorRef>();
    private HostedReplicas _hosted = new(System.Collections.Immutable.ImmutableSortedDictionary<GroupId, HostedReplicaRef>.Empty);

    public RegionActor(
        RegionSettings settings, NodeName self, NodeClock clock, RequestInstruments instruments, NodeGate gate,
        DirectReads direct)
    {
        _settings = settings;
        _self = self;
        _clock = clock;
        _instruments = instruments;
        _gate = gate;
        _direct = direct;
        _router = new Router<RegionClient>(settings.Router, static () => new SessionId(Guid.NewGuid()), self, Random.Shared.NextInt64(FirstNumberMax));
        _admission = new RegionAdmission(
            _router, settings.Router, settings.Memory, (request, in client, reply) => Answer(request, client, reply));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, _settings.TickInterval, _settings.TickInterval);

        // Published at each attempt to connect that the other side refuses, so one from before this subscription is not missed for long.
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
    }

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        Context.System.EventStream.Publish(new RegionRestarted());
    }

    protected override void PostStop() => _admission.ReleaseAll();

    protected override void OnReceive(object message)
    {
        // One request can go to thousands of shards.
        using var turn = RequestThreads.BeginLongTurn();
        switch (message)
        {
            case KvRequest request:
                AcceptMessage(request, deadline: null, tag: null);
                break;
            case Replies replies:
                Take(replies);
                break;
            case RegionRequest request:
                Accept(request.Request, request.Deadline, new RegionClient(Sender, request.Door, Stopwatch.GetTimestamp()));
                break;
            case TaggedRequest tagged:
                AcceptMessage(tagged.Request, tagged.Deadline, tagged.Tag);
                break;
            case RegionAsk ask:
                Accept(ask, Stopwatch.GetTimestamp());
                break;
            case RegionInbox inbox:
                AcceptAll(inbox);
                break;
            case CancelWatch cancel:
                _router.Watches.Cancel(cancel.Watch, _clock.Now);
                break;
            case OversizedRequest oversized:
                Sender.Tell(TaggedReply.Wrap(oversized.Tag, oversized.Answer));
                break;
            case Tick:
                _router.Tick(_clock.Now);
                _admission.Tick(_clock.Now);
                _instruments.Waiting = _router.Waiting + _admission.Waiting;
                break;
            case LeaderIs leader:
                _router.LeaderKnown(leader.Group, leader.Node, _clock.Now);
                break;
            case MetaState meta:
                _router.Configure(meta, _clock.Now);
                _direct.Follow(_router.Routes.Copy());
                break;
            case ReadPort port:
                _direct.Add(port);
                break;
            case HostedReplicas hosted:
                _hosted = hosted;
                break;
            case PeerLinks links:
                _links = links.Links;
                break;
            case PeerLost lost:
                _router.NodeLost(lost.Node, _clock.Now);
                break;
            case StopAccepting close:
                _gate.Closed = close.Reason;
                if (close.Reason is { } reason)
                {
                    Close(reason);
                }

                break;
            case ThisActorSystemQuarantinedEvent { RemoteAddress: var by }:
                Fence(_gate.Fence.Now.QuarantinedAt(by.System, $"{by.Host}:{by.Port}"));
                break;
            case NodeDowned:
                Fence(_gate.Fence.Now.Downed());
                break;
            default:
                Unhandled(message);
                break;
        }

        CarryOut();
        _outgoing.SendWhenDue(Self, hasMore: ((ActorCell)Context).HasMessages && message is not RegionInbox);
    }

    private void AcceptAll(RegionInbox inbox)
    {
        _asks.Clear();
        inbox.Take(_asks);
        var arrivedAt = Stopwatch.GetTimestamp();
        foreach (var ask in _asks)
        {
            Accept(ask, arrivedAt);
        }

        _asks.Clear();
    }

    private void Accept(RegionAsk ask, long arrivedAt) =>
        Accept(ask.Request, ask.Deadline, new RegionClient(ActorRefs.Nobody, ask.Door, arrivedAt) { Ask = ask });

    private void AcceptMessage(KvRequest request, TimeSpan? deadline, object? tag) => Accept(
        request,
        deadline ?? _settings.Deadline,
        new RegionClient(Sender, RequestDoor.Actor, Stopwatch.GetTimestamp())
        {
            Tag = tag,
            IsPatient = deadline is null,
        });

    private void Accept(KvRequest request, TimeSpan deadline, in RegionClient client)
    {
        if (request is Get && client.Ask is null && !_admission.HasRequestsOf(client.Actor)
            && _direct.TryRead(request, client.Door) is { } read)
        {
            client.Answer(read);
            return;
        }

        var traced = client.Traced(request, client.Ask?.Parent);
        if (_gate.RefusalOf(CallKind.Request) is { } refusal)
        {
            Answer(request, traced, new Unavailable(refusal));
            return;
        }

        _admission.Accept(traced, request, deadline, _clock.Now);
    }

    private void Close(string reason)
    {
        _admission.Close(reason, _clock.Now);
        _router.Close(reason);
    }

    private void Fence(ApplicationFence fence)
    {
        if (fence == _gate.Fence.Now)
        {
            return;
        }

        _gate.Fence.Now = fence;
        if (fence.Refusal is { } refusal)
        {
            _log.Error("Requests from this process are refused: {0}", refusal);
            Close(refusal);
        }
        else
        {
            _log.Warning("Requests are served, but {0}", fence.Fault);
        }
    }

    private void Take(Replies replies)
    {
        var now = _clock.Now;
        foreach (var reply in replies.Items)
        {
            _router.Replied(reply.Correlation, reply.Reply, now);
        }

        CarryOut();
        foreach (var reply in replies.Items)
        {
            if (RepliesInTransit.IsCounted(reply.Reply))
            {
                // After the callers' turns, in which HTTP charges the value to its own response.
                RequestThreads.Run(new ReleaseReply(_settings.Memory.Replies, reply.Reply));
            }
        }
    }

    private void CarryOut()
    {
        do
        {
            CarryOutEffects();
        }
        while (_admission.TakeTurn(_clock.Now));
    }

    private void CarryOutEffects()
    {
        while (_router.TryNextEffect(out var effect))
        {
            if (effect.Reply is { } reply)
            {
                Answer(effect.Request.Request, effect.Request.Client, reply, effect.Request);
            }
            else
            {
                Send(effect.Request, effect.Target!.Value);
            }
        }
    }

    /// <param name="way">Null: it was refused before it went anywhere.</param>
    private void Answer(KvRequest request, in RegionClient client, KvReply reply, PendingRequest<RegionClient>? way = null)
    {
        _instruments.Answered(request, client.Door, client.ArrivedAt, reply, way is { Attempts: > 0 } ? way.Shard : null);
        RequestSpan.End(client, reply, way);
        _admission.Answered(client, reply, _clock.Now);
        client.Answer(reply);
    }

    private void Send(PendingRequest<RegionClient> pending, NodeName target)
    {
        var request = new ReplicaRequest(pending.Correlation, !pending.IsWrite, pending.Bytes) { Parent = pending.Client.Span.Parent() };
        if (target == _self && _hosted.Groups.TryGetValue(pending.Group, out var hosted))
        {
            _outgoing.Add(hosted.Actor, request);
        }
        else if (_links.TryGetValue(target, out var link))
        {
            link.Tell(new SendRequest(pending.Group, request));
        }
        else
        {
            Self.Tell(new Replies([new RequestReply(pending.Correlation, new NotLeader(null) { NothingDone = true })]));
        }
    }

    private sealed class ReleaseReply(RepliesInTransit replies, KvReply reply) : ICallerTurn
    {
        public void Run() => replies.Release(reply);

        public void Execute() => Run();
    }

    private sealed class Tick : IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
    }
}
