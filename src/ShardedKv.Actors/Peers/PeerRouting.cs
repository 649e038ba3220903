using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Carries out the decisions of a link's <see cref="RouteSelector"/>. It sends and answers probes, switches between the
/// direct path and relays, and updates the link's entry in the node's <see cref="LinkMap"/>. Only the link's actor may
/// use it.
/// </summary>
internal sealed class PeerRouting(
    PeerLinkOptions options, PeerTransports ways, LinkEnd end, Action<TimeSpan> lookAfter, ILoggingAdapter log)
{
    /// <summary>
    /// Delays are stretched by this factor, because a timer may fire early by the clock of <see cref="RouteSelector"/>.
    /// </summary>
    private const double TimerSlack = 1.1;

    /// <summary>
    /// Pads the probes of a direct path that is not in use. A path with a wrong MTU carries only small packets, so it
    /// must deliver more than the largest packet before it is used again.
    /// </summary>
    private static readonly ByteString Padding = ByteString.CopyFrom(new byte[10 * 1024]);

    private readonly RouteSelector _choice = new(
        options.Peer, options.Settings.HelloInterval, options.Settings.SilenceMax, new MonotonicTime(options.Clock()));

    private readonly LeaseMessages<PeerMessage> _leaseMessages = new();

    private PeerWire.Hello? _foundHello;
    private bool _supportsRelays;
    private bool _isTrusted;

    // _reportHeld is the version of the peer's link report that this end has. _reportTold is the version of this end's
    // report that the peer has. 0 means none.
    private long _reportHeld;
    private long _reportTold;

    /// <summary>When data last arrived through relays, in monotonic milliseconds.</summary>
    public long HeardAt { get; set; }

    /// <summary>When the peer last confirmed that this end's bytes are arriving, in monotonic milliseconds.</summary>
    public long? ReceiptAt { get; private set; }

    private MonotonicTime Now => new(options.Clock());

    public void RecordHello(PeerWire.Hello hello, PeerTrust trust) =>
        (_supportsRelays, _isTrusted) = (hello.Relays && options.Links is not null, trust == PeerTrust.All);

    /// <summary>Call before relaying another link's item to the peer.</summary>
    /// <returns>True if the peer is trusted, understands relayed items, and is reached directly.</returns>
    public bool OpenForRelay()
    {
        if (_choice.MayEndTrial && ways.Direct is not null)
        {
            Use(Route.Direct);
        }

        return _supportsRelays && _isTrusted && ways.Relayed is null && ways.Direct is not null;
    }

    /// <summary>Forgets the route. Call it when the link goes down or the peer's end has restarted.</summary>
    public void Reset()
    {
        if (ways.Relayed is { } relayed)
        {
            log.Info("Messages to {0} no longer go through {1}: the link has ended", options.Peer, relayed.Route);
        }

        ways.Relayed = null;
        _choice.Reset(Now);
        (_supportsRelays, _reportHeld, _reportTold) = (false, 0, 0);
        Publish(null);
    }

    /// <summary>
    /// Call before a lease renewal or its answer is sent. It checks the route at once, and remembers the message so
    /// that it can be resent if the route changes.
    /// </summary>
    public void TrackLeaseMessage(PeerMessage message)
    {
        CheckRoute(isUrgent: true);
        _leaseMessages.Sent(message, isAnswer: message.Kind == PeerMessageKind.RenewalAnswer, Now);
    }

    /// <summary>
    /// Asks <see cref="RouteSelector"/> what to do now, and sends the probes or switches the route accordingly.
    /// </summary>
    /// <param name="isUrgent">Whether a lease depends on this link, so that it is probed more often.</param>
    public void CheckRoute(bool isUrgent = false)
    {
        if (options.Links is null || (ways.Current is not null && !_supportsRelays))
        {
            Publish(ways.Current is null ? null : new LinkState(null, null, CanRelay: false));
            return;
        }

        var now = Now;
        MonotonicTime? heardAt = ways.Direct is null ? null : new MonotonicTime(end.DirectHeardAt);
        var step = _choice.Evaluate(options.Network.Now, now, heardAt, new MonotonicTime(HeardAt), isUrgent);
        foreach (var route in step.Probes)
        {
            Probe(route, now);
        }

        if (step.HasSearched && !options.IsClient)
        {
            lookAfter(RouteSelector.SearchPause * TimerSlack);
        }
        else if (step.HasPendingRouteUpdate)
        {
            lookAfter(RouteSelector.RouteUpdatePause * TimerSlack);
        }

        if (step.SwitchTo is { } next)
        {
            Switch(next);
        }
        else if (step.ClosesDirect)
        {
            ways.Close();
        }
        else if (step.IsPeerLost && !options.IsClient)
        {
            // No node reports its clients, so the map cannot tell that one is lost.
            end.Lose();
        }

        Publish(_choice.State);
    }

    /// <summary>
    /// Call while a slow connection keeps receiving bytes. The peer's probes and echoes may be queued behind those
    /// bytes, so both ends take the bytes as proof that the direct path works.
    /// </summary>
    public void ConfirmArrival()
    {
        _choice.Arrived(Now);
        ways.SendDirectly(new LinkItem { Kind = LinkItemKind.Receipt });
    }

    public void Handle(LinkItem item)
    {
        var route = LinkItems.RouteBack(item);
        switch (item.Kind)
        {
            case LinkItemKind.Probe:
                HandleReport(item.Report);
                Send(route, new LinkItem { Kind = LinkItemKind.Echo, Stamp = item.Stamp, ReportHeld = _reportHeld });
                break;
            case LinkItemKind.Echo:
                HandleEcho(item, route);
                break;
            case LinkItemKind.Traffic or LinkItemKind.Chosen when !route.IsDirect:
                HandleTraffic(item, route);
                break;
            case LinkItemKind.Receipt when route.IsDirect:
                ReceiptAt = options.Clock();
                _choice.Progressed(Now);
                break;
            case LinkItemKind.Credit when ways.Relayed is { } way && way.Route == route:
                way.Credit(item.Number);
                break;
        }
    }

    private void Probe(Route route, MonotonicTime now)
    {
        var map = options.Network.Now;
        var isInUse = route == (_choice.Relayed ?? Route.Direct);
        var hasNews = isInUse && map.Version != _reportTold && !options.Self.IsClient;
        var report = hasNews ? LinkItems.Report(map) : null;
        var probe = new LinkItem { Kind = LinkItemKind.Probe, Stamp = now.Milliseconds, Report = report };
        probe.Batch = route.IsDirect && !isInUse ? Padding : ByteString.Empty;
        Send(route, probe);
    }

    private void HandleReport(LinkReport? report)
    {
        if (report is not null && _supportsRelays && _isTrusted && !options.IsClient)
        {
            var (links, detours) = (LinkItems.Read(report), LinkItems.ReadDetours(report));
            options.Network.Change(map => map.WithReport(options.Peer, links, detours));
            _reportHeld = report.Version;
        }
    }

    private void HandleEcho(LinkItem echo, Route route)
    {
        _reportTold = echo.ReportHeld;
        if (_choice.Echoed(route, new MonotonicTime(echo.Stamp), Now) && echo.Hello is not null)
        {
            _foundHello = HelloCodec.Read(echo.Hello);
            lookAfter(RouteSelector.Grace * TimerSlack);
        }

        if (_supportsRelays)
        {
            Publish(_choice.State);
        }
    }

    private void HandleTraffic(LinkItem item, Route route)
    {
        if (item.Hello is not null)
        {
            if (!end.Admission.HandleRelayedHello(HelloCodec.Read(item.Hello)))
            {
                return;
            }

            HeardAt = options.Clock();
            if (item.Kind == LinkItemKind.Chosen || ways.Current is null || _choice.FollowsPeer)
            {
                Use(route);
                CheckRoute();
            }
        }
        else
        {
            end.Deliver(item.Batch, item.Link);
        }

        if (item.Number != 0)
        {
            LinkItems.Send(options, route, new LinkItem { Kind = LinkItemKind.Credit, Number = item.Number });
        }
    }

    private void Switch(Route route)
    {
        if (route.IsDirect)
        {
            Use(route);
        }
        else if (_foundHello is { } hello && end.Admission.HandleRelayedHello(hello))
        {
            HeardAt = options.Clock();
            Use(route);
            Send(route, new LinkItem { Kind = LinkItemKind.Chosen });

            // The first probe brings the peer this node's link report, which it may need to reach other nodes.
            CheckRoute();
        }
        else
        {
            _choice.Reject();
        }
    }

    private void Use(Route route)
    {
        var before = ways.Current;
        _choice.Use(route, Now);
        if (route == (ways.Relayed?.Route ?? Route.Direct))
        {
            return;
        }

        ways.Relayed = route.IsDirect ? null : new RelayedTransport(options, route);
        _leaseMessages.TakeRecent(Now).ForEach(message => end.Sender.TryHandle(message, end.Admission.Trust));
        if (route.IsDirect)
        {
            log.Info("The direct link to {0} works again, so its messages are no longer relayed", options.Peer);
            return;
        }

        log.Info("The direct link to {0} does not work, so its messages now go through {1}", options.Peer, route);
        if (before is not null)
        {
            // Requests on the old path are probably lost. This makes the region retry them at once.
            options.Region.Tell(new PeerLost(options.Peer));
        }
    }

    private void Send(Route route, LinkItem item)
    {
        if (route.IsDirect)
        {
            ways.SendDirectly(item);
            return;
        }

        // The item carries a hello, because the peer may not know this node yet.
        item.Hello = HelloCodec.Write(end.Hellos.Build());
        LinkItems.Send(options, route, item);
    }

    private void Publish(LinkState? state)
    {
        if (!options.IsClient)
        {
            var link = state is null || _isTrusted ? state : state with { CanRelay = false };
            options.Network.Change(map => map.With(options.Peer, link));
        }
    }
}
