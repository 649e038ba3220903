using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>The clients' door: the product's <see cref="Router{TClient}"/> with its sessions, retries and hints, at an endpoint of its own
/// that no fault but the network's befalls.</summary>
internal sealed class SimulatedRegion
{
    private const int BodyBytesMax = 6_000;
    private const string Closed = "this node does not serve for a moment";

    private static readonly TimeSpan ClosedMax = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Lets a short deadline end in the middle of a transaction.</summary>
    private static readonly TimeSpan ShortTickInterval = TimeSpan.FromMilliseconds(15);

    private readonly World _world;
    private readonly int _endpoint;
    private readonly NodeClock _clock;
    private readonly Router<ClientCall> _router;
    private readonly AdmissionProfile _limits;
    private readonly SimulatedMemory _memory;
    private readonly SeededRandom _random;
    private readonly SeededRandom _commits;
    private TimeSpan _closedUntil;
    private int _sessions;
    private long _leaptMilliseconds;

    public SimulatedRegion(World world, int endpoint)
    {
        _world = world;
        _endpoint = endpoint;
        _clock = new NodeClock(world.Time, 1000, world.Source($"region clock {endpoint}").Next(world.Scenario.ClockStepMax + 1));
        Reads = new DirectReads(world, endpoint, world.Source($"reads {endpoint}"));
        _limits = world.Scenario.Admission ?? AdmissionProfile.Ample;
        _memory = new SimulatedMemory(world.Time, _limits.MemoryBytes);
        _random = world.Source($"admission {endpoint}");
        _commits = world.Source($"commits {endpoint}");
        Check = new AdmissionCheck(endpoint, Held);
        var options = new RouterOptions
        {
            RequestsMax = _limits.RequestsMax,
            Memory = _memory,
            Lanes = _limits.Lanes,
            AttemptTimeout = world.Scenario.AttemptTimeout,
            FitsAttemptTimeout = world.Links is not null,
            ParallelCommits = world.Scenario.VariesCommits && _commits.Chance(50),
            SessionLifetime = world.Scenario.Limits.SessionLifetime,
            SessionSpanMax = Math.Min(2048, world.Scenario.Limits.SessionRepliesMax),
        };
        _router = new Router<ClientCall>(
            options, () => new SessionId(new Guid(endpoint, 0, 0, BitConverter.GetBytes((long)++_sessions))), local: world.NodeAt(endpoint).Name);
        if (world.Scenario.Cluster is null)
        {
            Learn(world.Placements.State);
        }

        world.Time.Every(world.Scenario.Mixed is null ? TickInterval : ShortTickInterval, Tick);
    }

    /// <summary>Nobody waits, and nobody has watched a shard lately.</summary>
    public bool IsAtRest => _router.Waiting == 0;

    /// <summary>Beside the router, to replicas that it would not choose.</summary>
    public DirectReads Reads { get; }

    public AdmissionCheck Check { get; }

    public bool IsOnReadOnlyNode => _world.NodeAt(_endpoint).IsReadOnly;

    private MonotonicTime Now => new(_clock.Now.Milliseconds + _leaptMilliseconds);

    /// <summary>Its time passes at once, as for a process that has stood still.</summary>
    public void Leap(TimeSpan time) => _leaptMilliseconds += (long)time.TotalMilliseconds;

    public void Learn(MetaState meta)
    {
        _router.Configure(meta, Now);
        CarryOut();
    }

    public void Accept(ClientCall call, TimeSpan deadline)
    {
        // Worlds with distant links check how long a request takes, and allow no time for a second one.
        if (_world.Scenario is { Mixed: not null, Links: null, VariesCommits: true }
            && call.Call.Request is Transaction { Id: null, If.Length: > 0 } whole

            // Without the replies, a sender could not tell whether its second list has run.
            && whole is { OutcomeOnly: false } or { Else: [] }
            && _commits.Chance(50))
        {
            AcceptGivingWay(call, whole, deadline);
            return;
        }

        Check.Arrived(call);
        if (_limits.HttpPercent > 0 && _random.Chance(_limits.HttpPercent))
        {
            AcceptOverHttp(call, deadline);
        }
        else
        {
            Offer(call, deadline, default);
        }
    }

    /// <summary>Accepts a request as the message of an actor, which keeps it in order with that actor's
    /// others.</summary>
    public void Tell(object sender, ClientCall call, TimeSpan deadline)
    {
        Check.Arrived(call);
        Offer(call, deadline, new() { Sender = sender });
    }

    public void Receive(Packet packet)
    {
        switch (packet)
        {
            case ReplyPacket reply:
                _router.Replied(reply.Correlation, ReplyCodec.Decode(reply.Bytes), Now);
                CarryOut();
                break;
            case ReadReplyPacket reply:
                Reads.Receive(reply);
                break;
            default:
                break;
        }
    }

    public void NodeLost(NodeName node)
    {
        _router.NodeLost(node, Now);
        CarryOut();
    }

    /// <summary>A transaction that has given way is sent once more, as the typed methods would. The reference model
    /// notices if its first attempt has done anything.</summary>
    private void AcceptGivingWay(ClientCall call, Transaction transaction, TimeSpan deadline)
    {
        var began = _world.Time.Now;
        var first = call with { Answered = Answered };
        Check.Arrived(first);
        Offer(first, deadline, default, transaction with { EndsAtConflict = true, GivesWay = _commits.Chance(50) });

        void Answered(KvReply reply)
        {
            if (reply is not TransactionDone { Conflict: not null, Replies.IsEmpty: true })
            {
                call.Answered(reply);
                return;
            }

            _world.Time.After(TimeSpan.Zero, () =>
            {
                Check.Arrived(call);
                var left = (began + deadline - _world.Time.Now).TotalMilliseconds;
                Offer(call, TimeSpan.FromMilliseconds(Math.Max(1, left)), default);
            });
        }
    }

    private void AcceptOverHttp(ClientCall call, TimeSpan deadline)
    {
        var (bytes, began) = (1 + _random.Next(BodyBytesMax), _world.Time.Now);
        var patience = RequestAdmission.MemoryTimeout(deadline, isOnSpareConnection: _random.Chance(10));
        if (call.Call.Request.Type.Has(RequestTraits.Urgent))
        {
            // The HTTP server has places of its own for these.
            _memory.Take(MemoryUse.Small, bytes);
            Waited(isTaken: true);
        }
        else
        {
            _memory.Wait(MemoryUse.Small, bytes, patience, Waited);
        }

        void Waited(bool isTaken)
        {
            if (isTaken)
            {
                call.BodyBytes = bytes;
                Offer(call, RequestAdmission.TimeLeft(deadline, _world.Time.Now - began), new() { IsCharged = true });
            }
            else
            {
                _world.Trace.Line("region", $"{_endpoint} has no memory for a body");
                Answer(call, new Busy(TimeSpan.FromSeconds(1)));
            }
        }
    }

    private void Offer(ClientCall call, TimeSpan deadline, ArrivalFacts facts, KvRequest? instead = null)
    {
        facts = facts with { Refusal = _world.Time.Now < _closedUntil ? Closed : null };
        var request = instead ?? WithAnyTurn(call.Call.Request);
        if (_router.Admission.Accept(call, request, deadline, facts, Now) is { } refusal)
        {
            _world.Trace.Line("region", $"{_endpoint} refuses at once: {refusal}");
            Check.NotSent(request, refusal);
            Answer(call, refusal);
        }

        CarryOut();
    }

    /// <summary>Makes some gets those of updates, which claim their keys and wait for each other. The reference model
    /// notices if that changes a result.</summary>
    private KvRequest WithAnyTurn(KvRequest request) =>
        _world.Scenario is { Mixed: not null, Links: null, VariesCommits: true }
            && request is Get { Tier: ReadTier.LinearizableTier } && _commits.Chance(50)
            ? request.WithTurn(new ReadTurn(
                _commits.Next(4), Age: _commits.Next(1_000), Patience: _commits.Next(100), (TurnUse)_commits.Next(3)))
            : request;

    private bool Tick()
    {
        if (_world.Links is { } links)
        {
            _router.Links = links.MapAt(_endpoint);
        }

        if (_limits.ClosePercent > 0 && _world.TakesLoad && _random.Chance(_limits.ClosePercent))
        {
            _closedUntil = _world.Time.Now + _random.UpTo(ClosedMax);
            var answers = _router.Admission.Close(Closed, Now);
            _router.Close(Closed);
            answers.ForEach(AnswerUnsent);
            CarryOut();
        }

        if (_router.Waiting + _router.Admission.Waiting > 0)
        {
            _router.Tick(Now);
            _router.Admission.Tick(Now);
            CarryOut();
        }

        return true;
    }

    private void CarryOut()
    {
        CarryOutEffects();
        while (_router.Admission.ContinueNext(Now, out var answer))
        {
            if (answer is { } unsent)
            {
                AnswerUnsent(unsent);
            }

            CarryOutEffects();
        }
    }

    private void AnswerUnsent(UnsentAnswer<ClientCall> unsent)
    {
        if (_world.Scenario.Admission is not null)
        {
            _world.Trace.Line("region", $"{_endpoint} ends a wait: {unsent.Reply}");
        }

        Check.NotSent(unsent.Request, unsent.Reply);
        Answer(unsent.Client, unsent.Reply);
    }

    private void Answer(ClientCall call, KvReply reply)
    {
        if (call.BodyBytes > 0)
        {
            _memory.Release(MemoryUse.Small, call.BodyBytes);
        }

        Check.Answered(call);
        call.Answered(reply);
    }

    private string? Held() =>
        !_memory.IsFree ? "memory"
        : _router.Admission.Admitted != 0 ? "a place in a lane"
        : _router.Admission.Waiting != 0 ? "a place in a queue"
        : _router.Admission.UrgentBytes != 0 ? "memory for urgent requests"
        : null;

    private void CarryOutEffects()
    {
        while (_router.TryNextEffect(out var effect))
        {
            var request = effect.Request;
            if (effect.Reply is { } reply)
            {
                if (request is { Attempts: 0, Coordinator: null })
                {
                    Check.NotSent(request.Request, reply);
                }

                _router.Admission.Answered(request.Hold, reply, Now);
                Answer(request.Client, reply);
            }
            else
            {
                if (request.Request is AcquireLock or RenewLock or ReleaseLock)
                {
                    _world.Checks.Asked(CommandCodec.Decode(request.Bytes).Stamp);
                }

                if (request is { Request: KvWrite, Client: not null } && _world.Checks.FollowsRequests)
                {
                    var stamp = CommandCodec.Decode(request.Bytes).Stamp;
                    request.Client.Sent(request.Request, stamp);
                    _world.Checks.Asked(stamp);
                }

                _world.Trace.Line(
                    "region", $"{_endpoint} sends {request.Correlation}: {MessageText.Of(request.Request)}");
                var packet = new RequestPacket(_endpoint, request.Correlation, request.Group, request.IsWrite, request.Bytes)
                {
                    Sender = request.IsWrite ? null : _world.NodeAt(_endpoint).Find(request.Group)?.SenderTerm,
                };
                _world.Network.Send(_endpoint, _world.NodeOf(effect.Target!.Value).Number, packet);
            }
        }
    }
}

/// <summary>Whom a region answers.</summary>
/// <param name="Answered">Called once.</param>
internal sealed record ClientCall(Call Call, Action<KvReply> Answered)
{
    /// <summary>One for each put of a request for many.</summary>
    public IReadOnlyDictionary<KvRequest, Call>? Puts { get; init; }

    /// <summary>The memory that the request has taken on its way through HTTP.</summary>
    public long BodyBytes { get; set; }

    public void Sent(KvRequest request, SessionStamp stamp)
    {
        if (Puts is null)
        {
            Call.Stamp = stamp;
            return;
        }

        foreach (var (place, put) in ((Batch)request).Operations.Index())
        {
            ManyKeysCheck.Sent(Call, Puts[put], stamp);
            (Puts[put].Stamp, Puts[put].Place) = (stamp, place);
        }
    }
}
