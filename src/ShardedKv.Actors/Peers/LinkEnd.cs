using System.Buffers;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Google.Protobuf;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Owns the components of a <see cref="PeerLink"/>, passes incoming messages to them, and detects when the peer is
/// lost. Only the link's actor may use it.
/// </summary>
/// <remarks>
/// The link is up while it has a transport to the peer. <see cref="LoseDirect"/> closes the direct transports, and
/// leaves the link up if relays carry its traffic. <see cref="Lose"/> takes the link down: it discards the outbox,
/// requires a new hello, and sends <see cref="PeerLost"/> to the region and the node actor.
/// </remarks>
internal sealed class LinkEnd
{
    private readonly PeerLinkOptions _options;
    private readonly IActorContext _context;
    private readonly ILoggingAdapter _log;
    private readonly Delivery _delivery;
    private readonly AkkaRemoteTransport _remoting;
    private long _heardAt;

    /// <param name="lookAfter">Schedules a call of <see cref="PeerRouting.CheckRoute"/> after the given delay.</param>
    public LinkEnd(PeerLinkOptions options, IActorContext context, Action<TimeSpan> lookAfter)
    {
        (_options, _context, _log) = (options, context, context.GetLogger());
        _delivery = new Delivery(options, context.Self, context.Parent);
        _remoting = new AkkaRemoteTransport(options.Link, options.Settings, context.Self, options.Clock);
        Transports = new PeerTransports(options, context.Self, _remoting);
        Sender = new PeerSender(options, Transports, context.Self, _log);
        Routing = new PeerRouting(options, Transports, this, lookAfter, _log);
        Hellos = new HelloSender(options, context, Transports);
        Admission = new PeerAdmission(options, context, this, Transports, Hellos, _delivery, _log);
    }

    public PeerTransports Transports { get; }

    public PeerSender Sender { get; }

    public PeerRouting Routing { get; }

    public HelloSender Hellos { get; }

    public PeerAdmission Admission { get; }

    public bool IsUp => Transports.Current is not null;

    /// <summary>When data last arrived without relays, in monotonic milliseconds.</summary>
    public long DirectHeardAt => Math.Max(_heardAt, Transports.HeardAt);

    /// <summary>When data last arrived on any transport, in monotonic milliseconds.</summary>
    public long HeardAt => Math.Max(DirectHeardAt, Routing.HeardAt);

    public void HeardByRemoting(long now) => _heardAt = now;

    public void Handle(HostedReplicas hosted) => _delivery.Hosted = hosted;

    public void Handle(PeerWire.Credit credit) => _remoting.Handle(credit);

    public void Handle(ExpectPeer expect)
    {
        Transports.SetRegisteredAddress(expect.LinkAddress);
        Hellos.RegisteredAt = expect.Address;
        Admission.Expect(expect.Known);
    }

    public void Handle(DisassociatedEvent gone)
    {
        if (_remoting.LeadsTo(gone.RemoteAddress))
        {
            LoseDirect();
        }
    }

    public void Deliver(ByteString batch, ulong peerLink)
    {
        if (peerLink == Hellos.KnownLink && IsUp)
        {
            Routing.HeardAt = _options.Clock();
            _delivery.Dispatch(Batch.Parser.ParseFrom(batch));
        }
    }

    public void Handle(PeerConnectionClosed over)
    {
        if (over.Reason is { } reason)
        {
            _log.Error("Closing the connection to node {0} at {1}: {2}", _options.Peer, over.Connection.Peer, reason);
        }

        if (Transports.Has(over.Connection))
        {
            LoseDirect();
        }

        Transports.Ended(over.Connection);
    }

    public void Receive(PeerWire.Fragment fragment)
    {
        _heardAt = _options.Clock();
        Receive(fragment, static (end, piece) => end.Handle(piece));
    }

    public void Receive(LinkItem item) => Receive(item, static (end, arrived) => end.Routing.Handle(arrived));

    private void Handle(PeerWire.Fragment fragment)
    {
        if (_remoting.Handle(fragment) is { } whole)
        {
            _delivery.Dispatch(Batch.Parser.ParseFrom(new ReadOnlySequence<byte>(whole)));
        }
    }

    private void Receive<T>(T received, Action<LinkEnd, T> take)
    {
        try
        {
            take(this, received);
        }
        catch (Exception broken) when (broken
            is PeerProtocolException or InvalidProtocolBufferException or MessageFormatException or ArgumentException)
        {
            _log.Error(broken, "Node {0} sent a malformed batch; restarting the link", _options.Peer);
            Lose();
        }
    }

    /// <summary>
    /// Runs once per hello interval. It detects a silent peer or a stuck transport, sends what is queued, dials if
    /// there is no direct transport, and sends a hello.
    /// </summary>
    public void Tick()
    {
        var silence = _options.Settings.SilenceMax.TotalMilliseconds;
        var isMoving = _options.Clock() - Routing.ReceiptAt <= silence;
        var isStuck = !_remoting.CheckCredit() || (Transports.BusyFor > silence && !isMoving);
        if (_options.Clock() - HeardAt > silence)
        {
            Lose();
        }
        else if (isStuck)
        {
            LoseDirect();
        }

        Routing.CheckRoute();
        Sender.Send();
        if (Transports.Direct is null)
        {
            Transports.Dial(Hellos.Build());
        }

        Hellos.Send();
    }

    /// <summary>Closes the direct transports. The peer stays reachable if relays carry its traffic.</summary>
    public void LoseDirect()
    {
        if (Transports.Relayed is null)
        {
            Lose();
            return;
        }

        Transports.Close();
        Hellos.Search.Lost(_options.Clock());
        Routing.CheckRoute();
    }

    public void Lose()
    {
        if (!IsUp)
        {
            return;
        }

        Transports.Close();
        Routing.Reset();
        Hellos.Search.Lost(_options.Clock());
        Admission.Forget();
        Sender.Reset();
        _options.Region.Tell(new PeerLost(_options.Peer));
        _context.Parent.Tell(new PeerLost(_options.Peer));
    }
}
