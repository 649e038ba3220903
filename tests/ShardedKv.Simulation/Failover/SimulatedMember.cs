using ShardedKv.Core.Requests;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Failover;

/// <summary>One process of Akka.Cluster with a client node: the product's <see cref="MemberLease"/> and router. It can
/// crash, pause, and be cut off. What it sends while it is cut off arrives afterwards, as it can over TCP.</summary>
internal sealed class SimulatedMember
{
    /// <summary>A request's number has its member above these bits.</summary>
    public const int NumberBits = 40;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    /// <summary>After a cut, each connection goes on in its own time.</summary>
    private static readonly TimeSpan RetransmissionMax = TimeSpan.FromSeconds(1);

    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly FailoverRun _run;
    private readonly NodeClock _clock;
    private readonly Router<Action<KvReply>> _router;
    private readonly Queue<(int To, Packet Packet)> _unsent = [];
    private readonly Queue<Action> _unread = [];
    private long _ticks;
    private bool _isPaused;
    private bool _isCutOff;

    public SimulatedMember(World world, FailoverRun run, int number, SeededRandom random)
    {
        (_world, _run, _random, Name) = (world, run, random, $"m{number}");
        (Id, Endpoint) = (MemberId.Of(Name, number), world.Nodes.Count + (number % world.Regions.Count));
        _clock = new NodeClock(world.Time, world.Scenario.ClockRate(random), random.Next(1_000_000));
        Lease = new MemberLease(Id, world.Scenario.Failover!.Timeout, unreachableAfter: 4_000);
        var options = new RouterOptions
        {
            AttemptTimeout = world.Scenario.AttemptTimeout,
            LeaseStatus = () => Lease.State,
            ParallelCommits = world.Scenario.VariesCommits && number % 2 == 0,
        };
        _router = new(options, () => new SessionId(run.NewId()), firstNumber: (long)number << NumberBits);
        world.Time.After(random.UpTo(4 * TickInterval), () => world.Time.Every(TickInterval, Tick));
    }

    public string Name { get; }

    public MemberId Id { get; }

    public int Endpoint { get; }

    public MemberLease Lease { get; }

    public bool IsOver { get; private set; }

    /// <summary>Whether other members' failure detectors hear from it.</summary>
    public bool IsHeard => !IsOver && !_isPaused && !_isCutOff;

    public bool HasLease => !IsOver && Lease.State.IsValid(_clock.Now);

    /// <summary>Null unless the singleton is running or starting here.</summary>
    public SimulatedSingleton? Singleton { get; private set; }

    public void Crash() => IsOver = true;

    public void Disturb(bool isPaused, bool isCutOff)
    {
        _world.Trace.Line(Name, $"paused: {isPaused}, cut off: {isCutOff}");
        (_isPaused, _isCutOff) = (isPaused, isCutOff);
        while (!_isCutOff && _unsent.TryDequeue(out var late))
        {
            _world.Time.After(_random.UpTo(RetransmissionMax), () => _world.Network.Send(Endpoint, late.To, late.Packet));
        }

        while (!_isPaused && _unread.TryDequeue(out var step))
        {
            Input(step);
        }
    }

    public void Ask(KvRequest request, Action<KvReply> answered) => _router.Accept(answered, request, Deadline, _clock.Now);

    public void Receive(RenewalAnswerMessage answer) =>
        Receive(() => Lease.HandleAnswer(answer, _world.Meta.LastConfiguration(), _clock.Now));

    public void Receive(ReplyPacket reply) => Receive(() => _router.Replied(reply.Correlation, ReplyCodec.Decode(reply.Bytes), _clock.Now));

    private void Receive(Action step)
    {
        if (_isPaused)
        {
            _unread.Enqueue(step);
        }
        else if (!_isCutOff)
        {
            Input(step);
        }
    }

    private bool Tick()
    {
        if (!_isPaused)
        {
            Input(() =>
            {
                _router.Configure(_world.Meta, _clock.Now);
                _router.Tick(_clock.Now);
                Lease.Tick(_world.Meta.LastConfiguration(), _clock.Now);
                if (++_ticks % 4 == 0 && Lease.Renew(_run.FellowsOf(this), _clock.Now) is { } renewal)
                {
                    Send(renewal);
                }

                Singleton ??= _run.Oldest == this && HasLease ? new SimulatedSingleton(_world, this) : null;
                Singleton?.Tick();
            });
        }

        return !IsOver;
    }

    private void Input(Action step)
    {
        if (IsOver)
        {
            return;
        }

        step();
        while (Lease.TryNextEvent(out var news))
        {
            _world.Trace.Line(Name, $"{news}");
            Update(news);
        }

        while (HasLease && Lease.Revocations.Next() is { } next)
        {
            _router.Accept(
                reply => Lease.Revocations.HandleReply(next, reply), next.Request, WriterRevocations.Deadline,
                _clock.Now);
        }

        while (_router.TryNextEffect(out var effect))
        {
            if (effect is { Reply: { } reply, Request.Client: var answered })
            {
                answered(reply);
            }
            else
            {
                var request = effect.Request;
                Send(_world.NodeOf(effect.Target!.Value).Number, new RequestPacket(Endpoint, request.Correlation, request.Group, request.IsWrite, request.Bytes));
            }
        }
    }

    private void Update(MemberLeaseEvent news)
    {
        if (news is MemberLeaseEvent.Lapsed && _world.Links is not null)
        {
            throw new PropertyViolation(Property.Failover, $"{Name} loses its lease, though only one link is broken");
        }

        if (news is MemberLeaseEvent.Declared declared)
        {
            _run.Down(declared.Verdict.Member);
        }
        else if (news is MemberLeaseEvent.Lapsed or MemberLeaseEvent.Dead)
        {
            (Singleton, IsOver) = (null, news is MemberLeaseEvent.Dead);
            _router.Close("the lease has run out");
        }
    }

    private void Send(RenewalMessage renewal)
    {
        foreach (var node in _world.Meta.Placements[MetaState.MetaGroup].Replicas.Select(replica => _world.NodeOf(replica.Node)))
        {
            var packet = new StepPacket(() => _run.KeeperAt(node).Heard(this, renewal));
            _world.Links?.Carries(Endpoint, node.Number, packet, isAnswer: false);
            Send(node.Number, packet);
        }
    }

    private void Send(int to, Packet packet)
    {
        if (_isCutOff)
        {
            _unsent.Enqueue((to, packet));
        }
        else
        {
            _world.Network.Send(Endpoint, to, packet);
        }
    }
}
