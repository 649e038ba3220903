using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Network;

/// <summary>Decides for one end of a link when to use a relayed route, which one, and when to return to the direct
/// connection.</summary>
/// <remarks>
/// <para>The route in use is probed. When an echo is overdue, routes through other nodes are probed too, and one is
/// taken only if it answers while the route in use still does not. So a peer that is dead or slow causes no switch. A
/// direct connection that comes back must answer for a trial period before it is used again, unless the relayed route
/// fails.</para>
/// <para>The link's <c>PeerRouting</c> owns it, and it is not thread-safe. The owner calls <see cref="Evaluate"/>,
/// carries out the returned <see cref="RouteDecision"/>, and reports each echo to <see cref="Echoed"/>. A step only
/// recommends a switch. The route in use changes in <see cref="Use"/> and <see cref="Reset"/>.</para>
/// </remarks>
/// <param name="interval">The longest time between two calls to <see cref="Evaluate"/>. It is also called when
/// <see cref="LinkMap.RoutesVersion"/> changes.</param>
/// <param name="silenceMax">How long a direct connection may go without an echo before it is closed, while a relay is
/// in use.</param>
internal sealed class RouteSelector(NodeName peer, TimeSpan interval, TimeSpan silenceMax, MonotonicTime start)
{
    /// <summary>How long the route in use may still answer after another route has. A peer that wakes from a pause
    /// answers on all routes at about the same time.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(200);

    /// <summary>The time between two searches for a route.</summary>
    public static readonly TimeSpan SearchPause = TimeSpan.FromMilliseconds(ProbedRoute.EchoTimeout);

    /// <summary>The least time between two probes that tell the peer of changed routes.</summary>
    public static readonly TimeSpan RouteUpdatePause = TimeSpan.FromMilliseconds(UrgentProbeInterval);

    private const int RoutesProbedMax = 3;

    // All in milliseconds. Nodes that start together get this long to connect directly.
    private const long FirstDialTime = 2_000;
    private const long UrgentProbeInterval = 100;

    // The trial is how long the direct connection has to answer before it is used again. It doubles if that connection
    // soon fails again.
    private const long TrialMin = 3_000;
    private const long TrialMax = 48_000;

    private long? _urgentAt;
    private ProbedRoute? _direct;
    private ProbedRoute? _relayed;
    private (Route Route, long Stamp, long At)? _found;
    private Route? _bestSearched;
    private long _dialsUntil = start.Milliseconds + FirstDialTime;
    private long _searchAt;
    private long _routesTold;
    private long _trial = TrialMin;
    private long? _returnedAt;
    private int _routesTried;
    private bool _isSearching;

    // The route in use works but passes a read-only node, and the map has one that does not.
    private bool _seeksVoters;

    /// <summary>Null unless a relayed route is in use.</summary>
    public Route? Relayed => _relayed?.Route;

    /// <summary>Whether to adopt the route on which the peer's hello has arrived. A node cannot find a route to a
    /// client node by itself, and the client does not choose again while its own route works.</summary>
    public bool FollowsPeer => _isSearching;

    /// <summary>Whether to return to the direct connection at once if another link needs this one as a relay. The other
    /// end may have returned long before, and then offers the link to all nodes as a relay.</summary>
    public bool MayEndTrial => _relayed is not null && _direct?.HealthySince is not null;

    /// <summary>The link's entry for the <see cref="LinkMap"/>. Null if there is neither a direct connection nor a
    /// relayed route.</summary>
    public LinkState? State => (_relayed ?? _direct) is { } way
        ? new LinkState(
            _relayed?.Route.Relays[0],
            way.RoundTrip is { } time ? TimeSpan.FromMilliseconds(time) : null,
            CanRelay: _relayed is null && !_isSearching)
        { IsCut = _relayed is not null && _direct is null }
        : null;

    /// <summary>Checks the timeouts, and decides which probes to send and whether to switch routes.</summary>
    /// <param name="directHeardAt">When anything last arrived directly, or null if there is no direct
    /// connection.</param>
    /// <param name="relayHeardAt">When anything last arrived through relays.</param>
    /// <param name="isUrgent">Whether a lease depends on this link. It is then probed more often, with a shorter
    /// timeout.</param>
    public RouteDecision Evaluate(
        LinkMap map, MonotonicTime time, MonotonicTime? directHeardAt, MonotonicTime relayHeardAt, bool isUrgent)
    {
        var now = time.Milliseconds;
        _direct = directHeardAt is null ? null : _direct ?? new ProbedRoute(Route.Direct);
        _urgentAt = isUrgent ? now : _urgentAt;
        var isDirectUrgent = isUrgent && _relayed is null;
        var isDirectOverdue = _direct?.Check(now, directHeardAt!.Value.Milliseconds, isDirectUrgent) ?? true;
        _isSearching = _relayed?.Check(now, relayHeardAt.Milliseconds, isUrgent) ?? isDirectOverdue;
        List<Route> better = !_isSearching && Relayed is { } current && map.PassesReadOnly(current)
            ? [.. map.RoutesTo(peer).Where(route => !map.PassesReadOnly(route))]
            : [];
        _seeksVoters = better.Count > 0;
        _found = _isSearching || _seeksVoters ? _found : null;
        if (_relayed is not null && _direct?.HealthySince is { } since && (_isSearching || now - since >= _trial))
        {
            return new RouteDecision([]) { SwitchTo = Route.Direct };
        }

        // Between distant nodes a lease cannot spare the whole grace period, and the direct route has had a head start
        // of one round trip.
        var grace = Grace.TotalMilliseconds - (isDirectUrgent ? _direct?.RoundTrip ?? 0 : 0);
        if (_found is { } found && now - found.At >= grace)
        {
            return new RouteDecision([]) { SwitchTo = found.Route };
        }

        List<Route> probes = [];
        var pause = isUrgent ? UrgentProbeInterval : (long)interval.TotalMilliseconds / 2;
        var inUse = _relayed ?? _direct;
        var hasNews = inUse is not null && !_isSearching && map.RoutesVersion != _routesTold;
        ProbeIfDue(_relayed is null ? null : _direct, now, pause, probes);
        if (ProbeIfDue(inUse, now, hasNews ? UrgentProbeInterval : pause, probes))
        {
            (_routesTold, hasNews) = (map.RoutesVersion, false);
        }

        var (searches, isLost) = (false, false);
        if (_isSearching && _found is null && now >= _dialsUntil)
        {
            var routes = map.RoutesTo(peer);
            searches = SearchIfDue([.. routes.Where(route => route != Relayed)], map, now, probes);
            isLost = searches && routes.Count == 0 && _direct is null
                && Relayed is { } used && map.IsBroken(used, peer);
        }
        else if (_seeksVoters && _found is null)
        {
            SearchIfDue(better, map, now, probes);
        }

        var isDirectDead = _relayed is not null && _direct?.WaitedFor(now) > silenceMax.TotalMilliseconds;
        _direct = isDirectDead ? null : _direct;
        return new RouteDecision(probes)
        {
            ClosesDirect = isDirectDead,
            IsPeerLost = isLost,
            HasSearched = searches,
            HasPendingRouteUpdate = hasNews,
        };
    }

    /// <summary>Records the echo of a probe.</summary>
    /// <returns>True if the echo has revealed another working route. The caller must then call <see cref="Evaluate"/>
    /// after <see cref="Grace"/>.</returns>
    public bool Echoed(Route route, MonotonicTime stamp, MonotonicTime now)
    {
        var way = route.IsDirect ? _direct : route == Relayed ? _relayed : null;
        way?.Echoed(stamp.Milliseconds, now.Milliseconds);
        if (way is not null && way == (_relayed ?? _direct))
        {
            (_found, _isSearching, _routesTried) = _seeksVoters ? (_found, false, _routesTried) : (null, false, 0);
        }
        else if (!route.IsDirect && (_isSearching || _seeksVoters) && _found is null)
        {
            _found = (route, stamp.Milliseconds, now.Milliseconds);
            return true;
        }

        return false;
    }

    /// <summary>Records the peer's receipt for a large amount of data that this end has sent directly.</summary>
    public void Progressed(MonotonicTime now) => _direct?.Progressed(now.Milliseconds);

    /// <summary>Records that a large amount of the peer's data has arrived directly. That does not count as progress
    /// while a lease depends on the link, because data also arrives if the other direction is broken.</summary>
    public void Arrived(MonotonicTime now)
    {
        if (_urgentAt is null || now.Milliseconds - _urgentAt >= interval.TotalMilliseconds)
        {
            Progressed(now);
        }
    }

    /// <summary>Switches to a route that either end of the link has chosen.</summary>
    public void Use(Route route, MonotonicTime time)
    {
        var now = time.Milliseconds;
        if (route.IsDirect)
        {
            (_relayed, _returnedAt) = (null, now);
        }
        else if (route != Relayed)
        {
            if (_relayed is null)
            {
                _trial = now - _returnedAt < TrialMax ? Math.Min(2 * _trial, TrialMax) : TrialMin;
                _direct?.ResetHealth();
            }

            _relayed = new ProbedRoute(route);
            if (_found is { } found && found.Route == route)
            {
                _relayed.Echoed(found.Stamp, found.At);
            }
        }

        (_found, _isSearching, _seeksVoters, _routesTried) = (null, false, false, 0);
    }

    /// <summary>Discards the route that was found, because the node that answered on it was not the peer.</summary>
    public void Reject() => _found = null;

    /// <summary>Forgets all routes, because the link is down or the peer has restarted. Dialling gets a head start
    /// before relays are tried.</summary>
    public void Reset(MonotonicTime now)
    {
        (_direct, _relayed, _found, _isSearching, _routesTried) = (null, null, null, false, 0);
        _seeksVoters = false;
        _dialsUntil = now.Milliseconds + ProbedRoute.EchoTimeout;
    }

    private static bool ProbeIfDue(ProbedRoute? way, long now, long pause, List<Route> probes)
    {
        if (way is null || now - way.ProbedAt < pause)
        {
            return false;
        }

        way.Probed(now);
        probes.Add(way.Route);
        return true;
    }

    /// <summary>Probes the routes in batches, best first, and starts over at once when there is a new best route.
    /// Routes through read-only nodes wait for a later batch, so that they cannot win by answering first.</summary>
    private bool SearchIfDue(List<Route> routes, LinkMap map, long now, List<Route> probes)
    {
        var isNew = routes.Count > 0 && routes[0] != _bestSearched;
        if (!isNew && now < _searchAt)
        {
            return false;
        }

        _bestSearched = routes.FirstOrDefault();
        _routesTried = !isNew && _routesTried < routes.Count ? _routesTried : 0;
        var turn = routes.Skip(_routesTried).Take(RoutesProbedMax).ToList();
        var postponed = turn.TrueForAll(map.PassesReadOnly) ? 0 : turn.RemoveAll(map.PassesReadOnly);
        probes.AddRange(turn);
        _routesTried += postponed == 0 ? RoutesProbedMax : turn.Count;
        _searchAt = now + ProbedRoute.EchoTimeout;
        return true;
    }
}
