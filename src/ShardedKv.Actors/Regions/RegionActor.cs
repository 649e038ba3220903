using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Serialization;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Regions;

/// <summary>Runs one of a node's <see cref="RegionPartitions"/>. It sends each request to its group's leader, on this
/// or another node, and answers it once. The <see cref="Router{TClient}"/> makes all routing decisions.</summary>
/// <remarks>
/// <para>The actor is the only user of its router, and never blocks. After every message it carries out the router's
/// effects, continues the requests that admission has released, and sends the batch for local replicas if that is
/// due.</para>
/// <para>The first partition receives the node's metadata and the links' replies, and forwards them to the other
/// partitions. It also maintains the node's fence, and the routes of <see cref="DirectReads"/>. Requests that an actor
/// sends with Tell stay in the first partition, which keeps them in order. A request sent with Ask has no order to
/// keep, so it may be passed to another partition.</para>
/// </remarks>
internal sealed class RegionActor : UntypedActor, IWithTimers
{
    public const string ActorName = "sharded-kv-region";

    /// <summary>With more messages between two ticks, it is not worth looking for deadlines after each.</summary>
    private const int IdleMessagesMax = 64;

    /// <summary>An idle region leaves out so many ticks, as a quiet replica does by default.</summary>
    private const int PauseTicks = 7;

    private readonly RegionSettings _settings;
    private readonly NodeName _self;
    private readonly NodeClock _clock;
    private readonly RequestInstruments _instruments;
    private readonly NodeGate _gate;
    private readonly RegionPartitions _partitions;
    private readonly int _partitionIndex;
    private readonly RegionFencing _fencing;
    private readonly Router<RegionClient> _router;
    private readonly RequestAdmission<RegionClient> _admission;
    private readonly OutgoingRequests _outgoing = new();
    private readonly List<RegionAsk> _asks = [];
    private IReadOnlyDictionary<NodeName, IActorRef> _links = new Dictionary<NodeName, IActorRef>();
    private HostedReplicas _hosted =
        new(System.Collections.Immutable.ImmutableSortedDictionary<GroupId, HostedReplicaRef>.Empty);
    private SharedLinkMap? _network;
    private TickTimer? _ticks;
    private MonotonicTime _pauseEnd;
    private int _messagesSinceTick;
    private bool _hasAnsweredHttp;

    public RegionActor(
        RegionSettings settings, NodeName self, NodeClock clock, RequestInstruments instruments, NodeGate gate,
        RegionPartitions partitions, int place)
    {
        _settings = settings;
        _self = self;
        _clock = clock;
        _instruments = instruments;
        _gate = gate;
        _fencing = new RegionFencing(gate, Context.GetLogger());
        _partitions = partitions;
        _partitionIndex = place;
        var options = settings.Router with
        {
            Memory = settings.Memory.Clients,
            Lanes = new() { CollectedBytesMax = settings.Memory.Plan.Gathered },
        };

        // These IDs end the keys of transactions' rows, which a store inserts faster if they rise.
        _router = new Router<RegionClient>(
            options, static () => new SessionId(Guid.CreateVersion7()), self, RegionPartitions.FirstNumberOf(place));
        _admission = _router.Admission;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _ticks = new(Self, Timers, _settings.TickInterval, Tick.Instance, Tick.Backup);

        if (_partitionIndex == 0)
        {
            // Akka.Remote publishes this at each refused attempt to connect, so a quarantine that began before this
            // subscription is noticed soon.
            Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        }
    }

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        Context.System.EventStream.Publish(new RegionRestarted());
    }

    protected override void PostStop()
    {
        _ticks?.Stop();
        _admission.ReleaseAll();
    }

    protected override void OnReceive(object message)
    {
        // Handling a message can take long, because one request can go to thousands of shards.
        using var turn = RequestThreads.BeginLongTurn();
        if (_partitionIndex == 0 && _partitions.Count > 1
            && message is LeaderIs or MetaState or HostedReplicas or PeerLinks or PeerLost)
        {
            _partitions.TellOthers(message);
        }

        if (_partitionIndex == 0 && message is LeaderIs or MetaState or HostedReplicas or PeerLinks)
        {
            _partitions.Failover?.Tell(message);
        }

        switch (message)
        {
            case KvRequest request:
                AcceptMessage(request, deadline: null, tag: null);
                break;
            case Replies replies when _partitionIndex == 0 && _partitions.Count > 1:
                DistributeReplies(replies);
                break;
            case Replies replies:
                HandleReplies(replies);
                break;
            case RegionRequest request:
                AcceptOfActor(
                    request.Request, request.Deadline,
                    new RegionClient(Sender, request.Door, Stopwatch.GetTimestamp()));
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
            case PassedRequest passed:
                Accept(passed.Request, passed.Deadline, passed.Client);
                break;
            case ClosePartition close:
                Close(close.Reason);
                break;
            case CancelWatch cancel:
                _router.Watches.Cancel(cancel.Watch, _clock.Now);
                break;
            case OversizedRequest oversized:
                Sender.Tell(TaggedReply.Wrap(oversized.Tag, oversized.Answer));
                break;
            case Tick:
                _router.Links = _network?.Now ?? _router.Links;
                _router.Tick(_clock.Now);
                _admission.Tick(_clock.Now);
                _partitions.Shared?.Tick(_router.Links);
                CountWaiting();
                break;
            case LeaderIs leader:
                _router.LeaderKnown(leader.Group, leader.Node, _clock.Now);
                break;
            case MetaState meta:
                _router.Configure(meta, _clock.Now);
                if (_partitionIndex == 0)
                {
                    _partitions.Direct.UpdateRoutes(_router.Routes.Copy());
                    _gate.Start.IsRestoring = meta.Origin.IsRestoring;
                }

                break;
            case ReadPort port:
                _partitions.Direct.Add(port);
                break;
            case HostedReplicas hosted:
                _hosted = hosted;
                break;
            case PeerLinks links:
                _links = links.Links;
                _network = links.Network;
                break;
            case PeerLost lost:
                _router.NodeLost(lost.Node, _clock.Now);
                break;
            case StopAccepting close:
                (_gate.ClosedReason, _gate.IsDrained) = (close.Reason, close.IsDrained);
                if (close.Reason is { } reason)
                {
                    Close(reason);
                }

                break;
            case ThisActorSystemQuarantinedEvent { RemoteAddress: var by }:
                Fence(_gate.Fence.Current.QuarantinedAt(by.System, $"{by.Host}:{by.Port}"));
                break;
            case LeaseIs lease:
                Fence(_fencing.After(lease));
                break;
            case StoreIsForeign foreign:
                Fence(_gate.Fence.Current with { ForeignStoreReason = foreign.Reason });
                break;
            case NodeDowned:
                Fence(_gate.Fence.Current.Downed());
                break;
            default:
                Unhandled(message);
                break;
        }

        CarryOut();
        _outgoing.SendWhenDue(Self, hasMore: LocalActors.HasMessages(Context) && message is not RegionInbox);
        PaceTicks(message == Tick.Instance);
    }

    private void PaceTicks(bool hasTicked)
    {
        _messagesSinceTick++;
        if (hasTicked)
        {
            var pause = _settings.TickInterval * PauseTicks;
            _pauseEnd = new(_clock.Now.Milliseconds + (long)pause.TotalMilliseconds);
            _ticks!.Ticked(IsIdle() ? pause : null);
            _messagesSinceTick = 0;
        }
        else if (_ticks!.IsPaused && !IsIdle())
        {
            _ticks.Resume();
        }

        bool IsIdle() => _messagesSinceTick <= IdleMessagesMax && _router.IsIdleUntil(_pauseEnd);
    }

    private void AcceptAll(RegionInbox inbox)
    {
        _asks.Clear();
        inbox.DequeueBatch(_asks);
        var arrivedAt = Stopwatch.GetTimestamp();
        foreach (var ask in _asks)
        {
            Accept(ask, arrivedAt);
        }

        _asks.Clear();
    }

    private void Accept(RegionAsk ask, long arrivedAt) =>
        Accept(ask.Request, ask.Deadline, new RegionClient(ActorRefs.Nobody, ask.Source, arrivedAt) { Ask = ask });

    private void AcceptMessage(KvRequest request, TimeSpan? deadline, object? tag) => AcceptOfActor(
        request,
        deadline ?? _settings.Deadline,
        new RegionClient(Sender, RequestDoor.Actor, Stopwatch.GetTimestamp()) { Tag = tag });

    private void AcceptOfActor(KvRequest request, TimeSpan deadline, in RegionClient client)
    {
        if (request is Get { IsPlain: true } && !_admission.HasRequestsOf(client.Actor)
            && _partitions.Direct.TryRead(request, client.Source) is { } read)
        {
            client.Answer(read);
        }
        else if (_partitions.PartitionOf(request) is > 0 and var place && client.SendsOnce)
        {
            _partitions[place].Tell(new PassedRequest(request, deadline, client));
        }
        else
        {
            Accept(request, deadline, client);
        }
    }

    private void CountWaiting()
    {
        var own = _router.Waiting + _admission.Waiting;
        var all = _partitions.NoteWaiting(_partitionIndex, own);
        (_instruments.Waiting, _admission.InOtherPartitions) = (all, all - own);
    }

    private void Accept(KvRequest request, TimeSpan deadline, in RegionClient client)
    {
        var traced = client.Traced(request);
        if (_admission.Accept(traced, request, deadline, client.Facts(_gate.Refusal), _clock.Now) is { } refusal)
        {
            Answer(request, traced, refusal);
        }
    }

    private void Close(string reason)
    {
        if (_partitionIndex == 0)
        {
            _partitions.TellOthers(new ClosePartition(reason));
        }

        foreach (var unsent in _admission.Close(reason, _clock.Now))
        {
            Answer(unsent.Request, unsent.Client, unsent.Reply);
        }

        _router.Close(reason);
    }

    private void Fence(ApplicationFence fence)
    {
        if (_fencing.ChangeTo(fence) is { } refusal)
        {
            Close(refusal);
        }
    }

    /// <summary>Distributes replies to the partitions that sent their requests. Links deliver all replies to the first
    /// partition.</summary>
    private void DistributeReplies(Replies replies)
    {
        var sorted = default(Bundles<int, RequestReply>);
        foreach (var reply in replies.Items)
        {
            sorted.Add(_partitions.PartitionOf(reply.Correlation), reply);
        }

        sorted.ForEach(this, static (first, place, items) =>
        {
            if (place == 0)
            {
                first.HandleReplies(new Replies(items));
            }
            else
            {
                first._partitions[place].Tell(new Replies(items));
            }
        });
    }

    private void HandleReplies(Replies replies)
    {
        var now = _clock.Now;
        foreach (var reply in replies.Items)
        {
            _router.Replied(reply.Correlation, reply.Reply, now);
        }

        _hasAnsweredHttp = false;
        CarryOut();
        foreach (var reply in replies.Items)
        {
            ReleaseReply.Of(reply.Reply, _settings.Memory.Replies, _hasAnsweredHttp);
        }
    }

    private void CarryOut()
    {
        CarryOutEffects();
        while (_admission.ContinueNext(_clock.Now, out var answer))
        {
            if (answer is { } unsent)
            {
                Answer(unsent.Request, unsent.Client, unsent.Reply);
            }

            CarryOutEffects();
        }
    }

    private void CarryOutEffects()
    {
        while (_router.TryNextEffect(out var effect))
        {
            if (effect.Reply is { } reply)
            {
                _admission.Answered(effect.Request.Hold, reply, _clock.Now);
                Answer(effect.Request.Request, effect.Request.Client, reply, effect.Request);
            }
            else
            {
                Send(effect.Request, effect.Target!.Value);
            }
        }
    }

    /// <param name="way">The router's record of the request; null if the request ended before it reached the
    /// router.</param>
    private void Answer(
        KvRequest request, in RegionClient client, KvReply reply, PendingRequest<RegionClient>? way = null)
    {
        _instruments.Answered(
            request, client.Source, client.ArrivedAt, reply, way is { Attempts: > 0 } ? way.Shard : null);
        RequestSpan.End(client, reply, way);
        _hasAnsweredHttp |= client.Source == RequestDoor.Http;

        // While the node starts, failures say what it is waiting for. A refusal by the gate already has its own reason.
        var isStarting = _gate.Start.Reason is not null && _gate.Refusal is null;
        client.Answer(isStarting ? _gate.Start.Explain(reply, _partitions.Direct.Routes is not null) : reply);
    }

    private void Send(PendingRequest<RegionClient> pending, NodeName target)
    {
        var request = new ReplicaRequest(pending.Correlation, !pending.IsWrite, pending.Bytes)
        {
            Parent = pending.Client.Span.Parent(),
            IsUrgent = pending.Request.Type.Has(RequestTraits.Urgent),
        };
        if (target == _self && _hosted.Groups.TryGetValue(pending.Group, out var hosted))
        {
            if (_partitions.Shared?.TryTake(pending.Group, request, Self, hosted.Actor) == true)
            {
                _outgoing.Add(_partitions.Shared);
            }
            else
            {
                _outgoing.Add(hosted.Actor, request);
            }
        }
        else if (_links.TryGetValue(target, out var link))
        {
            var term = request.IsRead ? _partitions.Shared?.OwnTermIn(pending.Group) : null;
            link.Tell(new SendRequest(pending.Group, request with { SenderTerm = term }));
        }
        else
        {
            Self.Tell(new Replies([new RequestReply(pending.Correlation, new NotLeader(null) { NothingDone = true })]));
        }
    }

    private sealed record PassedRequest(KvRequest Request, TimeSpan Deadline, RegionClient Client)
        : INoSerializationVerificationNeeded;

    private sealed record ClosePartition(string Reason) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    private sealed class Tick : IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
        public static readonly Tick Backup = new();
    }
}
