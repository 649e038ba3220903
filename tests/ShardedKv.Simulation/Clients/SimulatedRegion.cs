using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>The clients' door: the product's <see cref="Router{TClient}"/> with its sessions, retries and hints, at an endpoint of its own
/// that no fault but the network's befalls.</summary>
internal sealed class SimulatedRegion
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Lets a short deadline end in the middle of a transaction.</summary>
    private static readonly TimeSpan ShortTickInterval = TimeSpan.FromMilliseconds(15);

    private readonly World _world;
    private readonly int _endpoint;
    private readonly NodeClock _clock;
    private readonly Router<ClientCall> _router;
    private readonly SenderOrder<ClientCall> _order = new();
    private int _sessions;
    private long _leaptMilliseconds;

    public SimulatedRegion(World world, int endpoint)
    {
        _world = world;
        _endpoint = endpoint;
        _clock = new NodeClock(world.Time, 1000, world.Source($"region clock {endpoint}").Next(world.Scenario.ClockStepMax + 1));
        Reads = new DirectReads(world, endpoint, world.Source($"reads {endpoint}"));
        var options = new RouterOptions
        {
            AttemptTimeout = world.Scenario.AttemptTimeout,
            SessionLifetime = world.Scenario.Limits.SessionLifetime,
            SessionSpanMax = Math.Min(2048, world.Scenario.Limits.SessionRepliesMax),
        };
        _router = new Router<ClientCall>(
            options, () => new SessionId(new Guid(endpoint, 0, 0, BitConverter.GetBytes((long)++_sessions))), local: world.Nodes[endpoint % world.Nodes.Count].Name);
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
        _router.Accept(call, call.Call.Request, deadline, Now);
        CarryOut();
    }

    /// <summary>Accepts a request as the message of an actor, which keeps it in order with that actor's
    /// others.</summary>
    public void Tell(object sender, ClientCall call, TimeSpan deadline)
    {
        _order.Add(sender, call, call.Call.Request, deadline, Now);
        CarryOut();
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

    private bool Tick()
    {
        if (_router.Waiting + _order.Waiting > 0)
        {
            _router.Tick(Now);
            _order.Tick(Now);
            CarryOut();
        }

        return true;
    }

    private void CarryOut()
    {
        CarryOutEffects();
        while (_order.TryNextTurn(out var turn))
        {
            if (turn.Reply is { } reply)
            {
                turn.Client.Answered(reply);
                continue;
            }

            var call = turn.Client with { Order = turn };
            _order.Sent(turn, _router.AcceptAfter(turn.After, call, turn.Request, turn.TimeLeft(Now), Now), Now);
            CarryOutEffects();
        }
    }

    private void CarryOutEffects()
    {
        while (_router.TryNextEffect(out var effect))
        {
            var request = effect.Request;
            if (effect.Reply is { } reply)
            {
                if (request.Client.Order is { } turn)
                {
                    _order.Answered(turn, reply, Now);
                }

                request.Client.Answered(reply);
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
                var packet = new RequestPacket(_endpoint, request.Correlation, request.Group, request.IsWrite, request.Bytes);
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

    public OrderedRequest<ClientCall>? Order { get; init; }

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
