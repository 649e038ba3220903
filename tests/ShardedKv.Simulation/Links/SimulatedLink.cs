using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Links;

/// <summary>One end of a link. It gives the product's <see cref="RouteSelector"/> and <see cref="LinkMap"/> the inputs
/// that LinkEnd, PeerAdmission and PeerRouting give them, in the same order.</summary>
internal sealed class SimulatedLink(World world, LinkMesh mesh, LinkHost host, int peer)
{
    public static readonly TimeSpan HelloInterval = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(1);

    private readonly LeaseMessages<Action> _leaseMessages = new();
    private readonly RouteSelector _choice = new(
        mesh.NameOf(peer), HelloInterval, SilenceMax, new MonotonicTime((long)world.Time.Now.TotalMilliseconds));

    // Both ends of a connection hold the same object.
    private object? _connection;
    private bool _isDialing;
    private LinkHost? _met;
    private LinkHost? _found;
    private MonotonicTime _directHeardAt;
    private MonotonicTime _relayHeardAt;
    private long _reportHeld;
    private long _reportTold;
    private long _timers;

    /// <summary>Null unless other nodes carry the traffic.</summary>
    public Route? Relayed => _choice.Relayed;

    private bool IsUp => Relayed is not null || _connection is not null;

    private bool IsToClient => peer >= world.Nodes.Count;

    private NodeName Peer => mesh.NameOf(peer);

    private MonotonicTime Now => new((long)world.Time.Now.TotalMilliseconds);

    /// <returns>False if the link is down.</returns>
    public bool TrySend(int endpoint, Packet packet)
    {
        Send(Relayed ?? Route.Direct, new LinkItem.Traffic(host, endpoint, packet));
        return IsUp;
    }

    /// <summary>Passes on an item of another link.</summary>
    public void Relay(LinkItem item)
    {
        if (_choice.MayEndTrial && _connection is not null)
        {
            Use(Route.Direct);
        }

        if (Relayed is null)
        {
            Write(item);
        }
    }

    /// <summary>Runs once in each <see cref="HelloInterval"/> from now on.</summary>
    public void LookAround()
    {
        if (!host.IsUp)
        {
            return;
        }

        world.Time.After(HelloInterval, LookAround);
        var heardAt = Math.Max(_directHeardAt.Milliseconds, _relayHeardAt.Milliseconds);
        if (Now.Milliseconds - heardAt > SilenceMax.TotalMilliseconds)
        {
            Lose();
        }

        Look();
        Dial();
        if (Relayed is { } route)
        {
            Send(route, new LinkItem.Hello(host, IsChosen: false));
        }

        Write(new LinkItem.Hello(host, IsChosen: false));
    }

    /// <param name="send">Sends the lease's message again.</param>
    public void Carries(Action send, bool isAnswer)
    {
        Look(isUrgent: true);
        _leaseMessages.Sent(send, isAnswer, Now);
    }

    public void Look(bool isUrgent = false)
    {
        var step = _choice.Evaluate(
            host.Map, Now, _connection is null ? null : _directHeardAt, _relayHeardAt, isUrgent);
        foreach (var route in step.Probes)
        {
            var hasNews = route == (Relayed ?? Route.Direct) && host.Map.Version != _reportTold && !host.IsClient;
            Send(route, new LinkItem.Probe(host, Now.Milliseconds, hasNews ? host.Map : null));
        }

        if (step.HasSearched && !IsToClient)
        {
            LookAfter(RouteSelector.SearchPause * 1.1);
        }
        else if (step.HasPendingRouteUpdate)
        {
            LookAfter(RouteSelector.RouteUpdatePause * 1.1);
        }

        if (step.SwitchTo is { } next)
        {
            Switch(next);
        }
        else if (step.ClosesDirect)
        {
            Close();
        }
        else if (step.IsPeerLost && !IsToClient)
        {
            Lose();
        }

        Publish(_choice.State);
    }

    public void Take(LinkItem item)
    {
        var back = new Route([.. item.Path.Skip(1).SkipLast(1).Reverse().Select(mesh.NameOf)]);
        switch (item)
        {
            case LinkItem.Probe probe:
                TakeReport(probe.Report);
                Send(back, new LinkItem.Echo(host, probe.Stamp, _reportHeld));
                break;
            case LinkItem.Echo echo:
                TakeEcho(echo, back);
                break;
            case LinkItem.Hello when back.IsDirect:
                Look();
                break;
            case LinkItem.Hello hello when Admit(hello.Sender):
                if (hello.IsChosen || !IsUp || _choice.FollowsPeer)
                {
                    Use(back);
                    Look();
                }

                break;
            case LinkItem.Traffic traffic when traffic.Sender == _met && IsUp:
                _relayHeardAt = back.IsDirect ? _relayHeardAt : Now;
                mesh.Deliver(traffic.Endpoint, traffic.Packet);
                break;
        }
    }

    /// <summary>Ends the direct connection. The other end learns of it only if the wire carries that.</summary>
    public void Close()
    {
        if (_connection is { } closed)
        {
            _connection = null;
            mesh.WireOf(host.Number, peer).Send(() => OtherEnd()?.Closed(closed));
        }
    }

    private SimulatedLink? OtherEnd() =>
        mesh.ProcessOf(peer) is { IsUp: true } other ? other.LinkTo(host.Number) : null;

    private void Dial()
    {
        if (_connection is not null || _isDialing || IsToClient)
        {
            return;
        }

        var (there, back) = (mesh.WireOf(host.Number, peer), mesh.WireOf(peer, host.Number));
        var isAnswered = !there.IsCut && !back.IsCut;
        _isDialing = true;
        world.Time.After(isAnswered ? 2 * there.RoundTrip : ConnectMax, () =>
        {
            _isDialing = false;
            if (isAnswered && !there.IsCut && !back.IsCut && host.IsUp && _connection is null
                && OtherEnd() is { } other)
            {
                var connection = new object();
                other.Connected(connection, host);
                Connected(connection, mesh.ProcessOf(peer));
            }
        });
    }

    private void Connected(object connection, LinkHost other)
    {
        if (_connection is not null)
        {
            Closed(_connection);
        }

        Meet(other);
        (_connection, _directHeardAt) = (connection, Now);
        Look();
    }

    private void Closed(object connection)
    {
        if (connection != _connection)
        {
            return;
        }

        if (Relayed is null)
        {
            Lose();
            return;
        }

        Close();
        Look();
    }

    private void Send(Route route, LinkItem item)
    {
        if (route.IsDirect)
        {
            Write(item);
            return;
        }

        item = item with { Path = [host.Number, .. route.Relays.Select(mesh.NumberOf), peer] };
        host.LinkTo(item.Path[1]).Relay(item);
    }

    private void Write(LinkItem item)
    {
        if (_connection is { } connection)
        {
            mesh.WireOf(host.Number, peer).Send(() => OtherEnd()?.Read(connection, item));
        }
    }

    private void Read(object connection, LinkItem item)
    {
        if (connection == _connection)
        {
            _directHeardAt = Now;
            host.Receive(peer, item);
        }
    }

    private void TakeReport(LinkMap? report)
    {
        if (report is not null && _met is not null)
        {
            (host.Map, _reportHeld) = (host.Map.WithReport(Peer, report.Own, report.Detours), report.Version);
        }
    }

    private void TakeEcho(LinkItem.Echo echo, Route route)
    {
        _reportTold = echo.ReportHeld;
        if (_choice.Echoed(route, new MonotonicTime(echo.Stamp), Now))
        {
            _found = echo.Sender;
            LookAfter(RouteSelector.Grace * 1.1);
        }

        if (_met is not null)
        {
            Publish(_choice.State);
        }
    }

    /// <summary>Replaces the timer that is running.</summary>
    private void LookAfter(TimeSpan delay)
    {
        var timer = ++_timers;
        world.Time.After(delay, () =>
        {
            if (timer == _timers && host.IsUp)
            {
                Look();
            }
        });
    }

    /// <summary>Takes a hello that came through relays.</summary>
    private bool Admit(LinkHost other)
    {
        if (other != _met && IsUp)
        {
            if (Now.Milliseconds - _directHeardAt.Milliseconds < RouteSelector.Grace.TotalMilliseconds)
            {
                return false;
            }

            Lose();
        }

        Meet(other);
        _relayHeardAt = Now;
        return true;
    }

    private void Meet(LinkHost other)
    {
        if (other != _met)
        {
            Reset();
            _met = other;
        }
    }

    private void Switch(Route route)
    {
        if (route.IsDirect)
        {
            Use(route);
        }
        else if (_found is not null && Admit(_found))
        {
            Use(route);
            Send(route, new LinkItem.Hello(host, IsChosen: true));
            Look();
        }
        else
        {
            _choice.Reject();
        }
    }

    private void Use(Route route)
    {
        var (wasUp, before) = (IsUp, Relayed ?? Route.Direct);
        _choice.Use(route, Now);
        if (route != before)
        {
            world.Trace.Line($"{host.Name}", $"link to {Peer}: {route}");
            _leaseMessages.TakeRecent(Now).ForEach(send => send());
            if (wasUp && !route.IsDirect)
            {
                mesh.TellRegion(host, peer);
            }
        }
    }

    private void Lose()
    {
        if (!IsUp)
        {
            return;
        }

        world.Trace.Line($"{host.Name}", $"link to {Peer}: lost");
        Close();
        Reset();
        mesh.TellRegion(host, peer);
        if (!host.IsClient)
        {
            var node = world.Nodes[host.Number];
            world.Time.After(TimeSpan.Zero, node.OfThisBoot(() => node.Suspect(Peer)));
        }
    }

    private void Reset()
    {
        _choice.Reset(Now);
        (_met, _reportHeld, _reportTold) = (null, 0, 0);
        Publish(null);
    }

    private void Publish(LinkState? state)
    {
        if (!IsToClient)
        {
            host.Map = host.Map.With(Peer, state);
        }
    }
}
