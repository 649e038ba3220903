using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Network;

/// <summary>The link from a to b, with the possible relays x and y, in steps of 10 ms.</summary>
public sealed class RouteSelectorTests
{
    private static readonly NodeName B = new("b");
    private static readonly Route ViaX = new([new NodeName("x")]);
    private static readonly Route ViaY = new([new NodeName("y")]);

    private readonly RouteSelector _choice = new(B, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5), default);
    private readonly Dictionary<Route, long> _roundTrips = new() { [Route.Direct] = 10, [ViaX] = 20, [ViaY] = 30 };
    private readonly List<(Route Route, long Stamp, long At)> _echoes = [];
    private readonly List<(Route Route, long At)> _switches = [];
    private LinkMap _map = MapOf("a-x", "a-y", "x-b", "y-b");
    private long _now;
    private long _heardAt;
    private long? _lookAt;
    private bool _isLost;
    private bool _isConnected = true;

    [Fact]
    public void A_silent_link_is_relayed_and_returns_after_it_has_answered_for_three_seconds()
    {
        RunUntil(10_000);
        _roundTrips.Remove(Route.Direct);
        RunUntil(14_000);
        _roundTrips[Route.Direct] = 10;
        RunUntil(30_000);

        Assert.Equal([(ViaX, 11_220), (Route.Direct, 18_000)], _switches);
    }

    [Fact]
    public void A_link_whose_echoes_wait_behind_moving_bytes_is_relayed_only_after_the_bytes_have_stopped()
    {
        RunUntil(10_000);
        _roundTrips.Remove(Route.Direct);
        while (_now < 30_000)
        {
            RunUntil(_now + 1_000);
            _choice.Arrived(new MonotonicTime(_now));
        }

        RunUntil(35_000);

        Assert.Equal([(ViaX, 32_220)], _switches);
    }

    /// <summary>By default a member renews every 200 ms and stops serving after 2,250 ms.</summary>
    [Fact]
    public void A_link_that_carries_renewals_is_relayed_well_within_a_lease_also_between_distant_sites()
    {
        (_roundTrips[Route.Direct], _roundTrips[ViaX], _roundTrips[ViaY]) = (150, 300, 300);
        RunUntil(10_000, renews: true);
        _roundTrips.Remove(Route.Direct);
        RunUntil(12_000, renews: true);

        Assert.Equal([(ViaX, 10_600)], _switches);
    }

    [Fact]
    public void A_link_that_carries_renewals_is_relayed_as_soon_if_the_peer_is_still_heard_on_it()
    {
        RunUntil(10_000, renews: true);
        _roundTrips.Remove(Route.Direct);
        while (_now < 12_000)
        {
            _heardAt = _now;
            _choice.Arrived(new MonotonicTime(_now));
            Look(new MonotonicTime(_now), renews: _now % 200 == 0);
            RunUntil(_now + 100);
        }

        Assert.Equal([(ViaX, 10_620)], _switches);
    }

    [Fact]
    public void A_link_on_trial_may_relay_for_others_once_its_direct_way_answers()
    {
        RunUntil(10_000);
        _roundTrips.Remove(Route.Direct);
        RunUntil(14_000);
        Assert.False(_choice.MayEndTrial);

        _roundTrips[Route.Direct] = 10;
        RunUntil(14_020);

        Assert.True(_choice.MayEndTrial);
    }

    [Fact]
    public void A_link_that_fails_again_soon_has_to_answer_twice_as_long()
    {
        foreach (var start in new[] { 10_000, 20_000 })
        {
            RunUntil(start);
            _roundTrips.Remove(Route.Direct);
            RunUntil(start + 4_000);
            _roundTrips[Route.Direct] = 10;
        }

        RunUntil(40_000);

        Assert.Equal([11_220, 18_000, 21_220, 31_000], _switches.Select(change => change.At));
    }

    [Fact]
    public void A_relay_that_falls_silent_is_replaced()
    {
        RunUntil(10_000);
        _roundTrips.Remove(Route.Direct);
        RunUntil(13_000);
        _roundTrips.Remove(ViaX);
        RunUntil(16_000);

        Assert.Equal([ViaX, ViaY], _switches.Select(change => change.Route));
    }

    [Fact]
    public void A_peer_that_is_slow_on_every_way_is_not_relayed_and_its_round_trip_is_not_inflated()
    {
        RunUntil(10_000);
        (_roundTrips[Route.Direct], _roundTrips[ViaX], _roundTrips[ViaY]) = (3_000, 2_900, 2_900);
        RunUntil(20_000);

        Assert.Empty(_switches);
        Assert.Equal(TimeSpan.FromMilliseconds(10), _choice.State!.RoundTrip);
    }

    [Fact]
    public void A_relayed_peer_is_lost_as_soon_as_the_relays_have_lost_it()
    {
        _roundTrips.Remove(Route.Direct);
        RunUntil(10_000);
        Assert.False(_isLost);

        _roundTrips.Clear();
        _map = MapOf("a-x", "a-y");
        RunUntil(11_010);

        Assert.True(_isLost);
    }

    [Fact]
    public void A_read_only_node_relays_only_while_no_other_node_can()
    {
        _map = _map.WithReadOnly([new NodeName("x")]);
        RunUntil(10_000);
        _roundTrips.Remove(Route.Direct);
        RunUntil(20_000);
        _roundTrips.Remove(ViaY);
        RunUntil(30_000);
        _roundTrips[ViaY] = 30;
        RunUntil(40_000);

        Assert.Equal([ViaY, ViaX, ViaY], _switches.Select(change => change.Route));
    }

    [Fact]
    public void Routes_with_fewer_relays_come_first_and_a_dead_node_has_none()
    {
        var map = MapOf("a-p", "p-q", "q-b", "a-x", "x-b");

        Assert.Equal(["x", "p, then q"], map.RoutesTo(B).Select(route => route.ToString()));
        Assert.Empty(map.RoutesTo(new NodeName("dead")));
    }

    [Fact]
    public void The_report_of_a_neighbour_shows_a_route_of_up_to_four_relays()
    {
        var map = MapOf("a-p", "p-q", "q-r", "r-s", "s-b", "b-c");

        Assert.Equal("p, then q, then r, then s", Assert.Single(map.RoutesTo(B)).ToString());
        Assert.Empty(map.RoutesTo(new NodeName("c")));
    }

    [Fact]
    public void A_new_route_is_probed_without_waiting_for_the_next_search()
    {
        _map = MapOf("a-x");
        RunUntil(10_000);
        _roundTrips.Remove(Route.Direct);
        RunUntil(11_050);

        (_map, _lookAt) = (MapOf("a-x", "x-b"), _now);
        RunUntil(12_000);

        Assert.Equal([(ViaX, 11_270)], _switches);
    }

    [Fact]
    public void The_peer_hears_of_changed_routes_within_a_tenth_of_a_second()
    {
        RunUntil(10_050);
        _map = _map.With(new NodeName("x"), null);

        var steps = new long[] { 10_050, 10_100, 10_200 }.Select(time =>
            _choice.Evaluate(_map, new MonotonicTime(time), new MonotonicTime(_heardAt), default, isUrgent: false));

        Assert.Equal(
            [(0, true), (1, false), (0, false)], steps.Select(step => (step.Probes.Count, step.HasPendingRouteUpdate)));
    }

    /// <summary>The map of a, after all neighbours have exchanged their reports until nothing changes.</summary>
    private static LinkMap MapOf(params string[] links)
    {
        var works = new LinkState(null, TimeSpan.FromMilliseconds(10), CanRelay: true);
        var ends = links.Select(link => link.Split('-').Select(name => new NodeName(name)).ToArray())
            .SelectMany(pair => new[] { (Node: pair[0], Peer: pair[1]), (Node: pair[1], Peer: pair[0]) })
            .ToList();
        var maps = ends.Select(end => end.Node).Distinct().ToDictionary(node => node, node => new LinkMap(node));
        foreach (var (node, peer) in Enumerable.Repeat(ends, links.Length + 1).SelectMany(round => round))
        {
            maps[node] = maps[node].With(peer, works).WithReport(peer, maps[peer].Own, maps[peer].Detours);
        }

        return maps[new NodeName("a")];
    }

    private void RunUntil(long end, bool renews = false)
    {
        for (; _now < end; _now += 10)
        {
            var now = new MonotonicTime(_now);
            foreach (var echo in _echoes.Where(echo => echo.At == _now))
            {
                _heardAt = echo.Route.IsDirect ? _now : _heardAt;
                _lookAt = _choice.Echoed(echo.Route, new MonotonicTime(echo.Stamp), now) ? _now + 200 : _lookAt;
            }

            if (_now % (renews ? 200 : 1_000) == 0 || _now == _lookAt)
            {
                Look(now, renews);
            }
        }
    }

    private void Look(MonotonicTime now, bool renews)
    {
        var step = _choice.Evaluate(_map, now, _isConnected ? new MonotonicTime(_heardAt) : null, default, renews);
        _isLost |= step.IsPeerLost;
        _isConnected &= !step.ClosesDirect;
        _echoes.AddRange(
            step.Probes.Where(_roundTrips.ContainsKey).Select(route => (route, _now, _now + _roundTrips[route])));
        if (step.SwitchTo is { } next)
        {
            _choice.Use(next, now);
            _switches.Add((next, _now));
        }
    }
}
