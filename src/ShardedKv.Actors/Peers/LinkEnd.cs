using System.Buffers;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Google.Protobuf;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>Knows who speaks at the other end of a <see cref="PeerLink"/>, and when that peer is met or lost. For the
/// link's actor alone.</summary>
/// <remarks>A hello names node, incarnation and cluster. Nothing is taken from a peer that has not said hello, or whose
/// incarnation the cluster does not know as the peer.</remarks>
internal sealed class LinkEnd
{
    private readonly SelfAtLink _self;
    private readonly IActorContext _context;
    private readonly ILoggingAdapter _log;
    private readonly Delivery _delivery;
    private readonly PeerAtLink _who;
    private readonly OneWayConnection _oneWay;
    private readonly RemotingWay _remoting;
    private readonly PeerWays _ways;
    private readonly PeerPost _post;
    private readonly PeerRouting _routing;
    private readonly PeerSearch _search;
    private PeerLinkOptions _options;
    private RemotingQuarantine _quarantine;
    private ulong _peerLink;
    private long _heardAt;
    private string _registeredAt = "";
    private string? _foundAt;

    /// <param name="lookAfter">Has <see cref="PeerRouting.Look"/> called after so long.</param>
    public LinkEnd(PeerLinkOptions options, IActorContext context, Action<TimeSpan> lookAfter)
    {
        (_options, _context, _log) = (options, context, context.GetLogger());
        _self = new SelfAtLink(options.Self, options.Link);
        _who = new PeerAtLink(options.Settings.HelloInterval, _log);
        _oneWay = new OneWayConnection(2 * options.Settings.SilenceMax);
        _delivery = new Delivery(options, _context.Self, _context.Parent);
        _remoting = new RemotingWay(options.Link, options.Settings, _context.Self, options.Clock);
        _ways = new PeerWays(options, _context.Self, _remoting);
        _post = new PeerPost(options, _ways, _context.Self, _log);
        _routing = new PeerRouting(options, _ways, this, lookAfter, _log);
        _quarantine = new RemotingQuarantine(_context.System, options.PeerRoot, options.Region);
        _search = new PeerSearch(options.Settings.SearchAfter, options.Clock());
    }

    public PeerWays Ways => _ways;

    public PeerPost Post => _post;

    public PeerRouting Routing => _routing;

    public PeerTrust Trust => _who.Trust;

    /// <summary>When something last came without relays; monotonic milliseconds.</summary>
    public long DirectHeardAt => Math.Max(_heardAt, _ways.HeardAt);

    private bool IsUp => _ways.Current is not null;

    private long HeardAt => Math.Max(DirectHeardAt, _routing.HeardAt);

    public PeerWire.Hello OwnHello() => _self.Hello(_peerLink, _quarantine.Uid) with
    {
        Relays = _options.Links is not null,
        Callee = _options.Peer,
        CalleeAddress = _registeredAt.Length == 0 ? "" : _foundAt ?? _registeredAt,
    };

    /// <summary>Through Akka.Remote the peer says where its links are. One that has no link to this node yet makes it
    /// when its node actor hears who this is.</summary>
    private void Hello()
    {
        _ways.Relayed?.Say(OwnHello());
        if (_ways.Direct is { } way)
        {
            way.Say(OwnHello());
        }
        else if (!_options.IsClient && _search.IsDue(_ways.MayDial, _options.Clock()))
        {
            var (root, hello) = (_options.PeerRoot, OwnHello());
            _context.ActorSelection($"{root}/{PeerLink.NameFor(_options.Self.Node)}").Tell(hello, _context.Self);
            _context.ActorSelection(root).Tell(hello with { Link = 0, KnownLink = 0 }, _context.Parent);
        }
    }

    /// <param name="message">As in <see cref="SelfAtLink.Take"/>.</param>
    public void Describe(object message)
    {
        if (_self.Take(message))
        {
            Hello();
        }
    }

    public void Take(HostedReplicas hosted) => _delivery.Hosted = hosted;

    public void Take(PeerWire.Credit credit) => _remoting.Take(credit);

    public void Take(ExpectPeer expect)
    {
        _ways.Learn(expect.LinkAddress);
        _registeredAt = expect.Address;
        _who.Expect(_self.Identity, expect.Known);
        _delivery.Trust = _who.Trust;
    }

    public void Take(DisassociatedEvent gone)
    {
        if (_remoting.LeadsTo(gone.RemoteAddress))
        {
            LoseDirect();
        }
    }

    public void Take(QuarantinedEvent quarantined)
    {
        if (_quarantine.Take(quarantined))
        {
            Hello();
        }
    }

    public void Take(PeerIsAt found)
    {
        if (found.PeerRoot != _options.PeerRoot)
        {
            _options = _options with { PeerRoot = found.PeerRoot, Reconnect = found.Reconnect };
            _quarantine = new RemotingQuarantine(_context.System, found.PeerRoot, _options.Region);
        }

        _foundAt = found.Address;
        _search.Found();
        Hello();
    }

    /// <summary>Answers a hello that came through Akka.Remote.</summary>
    public void Greet(PeerWire.Hello hello)
    {
        var verdict = Judge(hello);
        if (verdict == ClaimVerdict.IsSecond)
        {
            _context.Sender.Tell(_self.HelloOfTheFirst(_who.Holder), _context.Self);
        }

        if (verdict != ClaimVerdict.IsNode)
        {
            return;
        }

        _ways.Hear(hello.Identity.LinkAddress);
        if (_ways.IsConnected)
        {
            return;
        }

        var (now, isHeard) = (_options.Clock(), hello.KnownLink == _options.Link);
        _heardAt = now;
        Meet(hello);
        _ways.Dial(OwnHello());
        if (!isHeard)
        {
            _context.Sender.Tell(OwnHello(), _context.Self);
        }

        if (!_ways.OpenRemoting(hello, _context.Sender, now))
        {
            return;
        }

        if (_oneWay.IsFoundBy(isHeard, now))
        {
            _log.Warning(
                "This node receives messages from node {0}, but that node receives none from this one; reconnecting",
                _options.Peer);
            _options.Reconnect();
        }

        See(hello);
    }

    public void Greet(PeerConnection connection, PeerWire.Hello hello)
    {
        if (connection.IsOwn && hello.Identity.Node != _options.Peer)
        {
            _ways.Mistake();
        }

        switch (Judge(hello))
        {
            case ClaimVerdict.IsNode:
                break;
            case ClaimVerdict.IsSecond:
                // It ends by itself, as nobody lets it in: ended here at once, it might not hear this.
                connection.Say(_self.HelloOfTheFirst(_who.Holder));
                return;
            default:
                connection.Dispose();
                return;
        }

        _ways.Hear(hello.Identity.LinkAddress);
        if (!_ways.Has(connection))
        {
            if (_ways.Relayed is not null && hello.Link != _peerLink)
            {
                // The peer has restarted before its relays could report that it was gone.
                Lose();
                Judge(hello);
            }
            else if (_ways.HasOlder(connection))
            {
                LoseDirect();
                Judge(hello);
            }

            Meet(hello);
            _ways.Add(connection);
            connection.Admit(_context.Self, _delivery);
            if (!connection.IsOwn)
            {
                connection.Say(OwnHello());
                _ways.Dial(OwnHello());
            }
        }

        See(hello);
    }

    /// <summary>Takes a hello that came through relays.</summary>
    public bool Admit(PeerWire.Hello hello)
    {
        // The peer's former end may still be heard through a slow relay after the new one has connected.
        var isOther = hello.Link != _peerLink && IsUp;
        if ((isOther && _options.Clock() - DirectHeardAt < WayChoice.Grace.TotalMilliseconds)
            || Judge(hello) != ClaimVerdict.IsNode)
        {
            return false;
        }

        if (isOther)
        {
            Lose();
            Judge(hello);
        }

        _ways.Hear(hello.Identity.LinkAddress);
        Meet(hello);
        See(hello);
        return true;
    }

    public void Deliver(ByteString batch, ulong peerLink)
    {
        if (peerLink == _peerLink && IsUp)
        {
            _routing.HeardAt = _options.Clock();
            _delivery.HandOn(Batch.Parser.ParseFrom(batch));
        }
    }

    /// <summary>Whether who says this is the node at the other end. Null: it cannot be.</summary>
    private ClaimVerdict? Judge(PeerWire.Hello hello)
    {
        if (hello.Identity.Node != _options.Peer)
        {
            _log.Warning(
                "Rejected a handshake from a node named {0} on the link to {1}", hello.Identity.Node, _options.Peer);
            return null;
        }

        if (hello.First is { } first)
        {
            _context.Parent.Tell(new NameTaken(first, _options.Peer));
            return null;
        }

        var verdict = _who.Meet(
            _self.Identity, hello.Identity, new MonotonicTime(HeardAt), new MonotonicTime(_options.Clock()));
        _delivery.Trust = _who.Trust;
        if (verdict == ClaimVerdict.IsNode)
        {
            _quarantine.Heard(hello.QuarantinedUid);
        }

        return verdict;
    }

    /// <summary>What waits for a former start of the peer's end is answered by nobody.</summary>
    private void Meet(PeerWire.Hello hello)
    {
        if (hello.Link != _peerLink)
        {
            _peerLink = hello.Link;
            _post.Reset();
            _routing.Reset();
        }
    }

    private void See(PeerWire.Hello hello)
    {
        _routing.Heard(hello, _who.Trust);
        _search.Heard(hello.Disk.IsStopping);
        _context.Parent.Tell(new PeerSeen(hello.Identity)
        {
            Disk = hello.Disk,
            Leads = _who.Trust == PeerTrust.All ? hello.Leads : [],
            Detour = _ways.Current is RemotingWay ? _ways.Failure : null,
        });
    }

    public void Take(ConnectionOver over)
    {
        if (over.Reason is { } reason)
        {
            _log.Error("Closing the connection to node {0} at {1}: {2}", _options.Peer, over.Connection.Peer, reason);
        }

        if (_ways.Has(over.Connection))
        {
            LoseDirect();
        }

        _ways.Ended(over.Connection);
    }

    public void Receive(PeerWire.Fragment fragment)
    {
        _heardAt = _options.Clock();
        Receive(fragment, static (end, piece) => end.Take(piece));
    }

    public void Receive(LinkItem item) => Receive(item, static (end, arrived) => end._routing.Take(arrived));

    private void Take(PeerWire.Fragment fragment)
    {
        if (_remoting.Take(fragment) is { } whole)
        {
            _delivery.HandOn(Batch.Parser.ParseFrom(new ReadOnlySequence<byte>(whole)));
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

    public void LookAround()
    {
        var silence = _options.Settings.SilenceMax.TotalMilliseconds;
        var isStuck = !_remoting.LookAround() || _ways.BusyFor > silence;
        if (_options.Clock() - HeardAt > silence)
        {
            Lose();
        }
        else if (isStuck)
        {
            LoseDirect();
        }

        _routing.Look();
        _post.Send();
        if (_ways.Direct is null)
        {
            _ways.Dial(OwnHello());
        }

        Hello();
    }

    /// <summary>The peer stays reachable if relays carry its traffic.</summary>
    private void LoseDirect()
    {
        if (_ways.Relayed is null)
        {
            Lose();
            return;
        }

        _ways.Close();
        _search.Lost(_options.Clock());
        _routing.Look();
    }

    public void Lose()
    {
        if (!IsUp)
        {
            return;
        }

        _ways.Close();
        _routing.Reset();
        _search.Lost(_options.Clock());
        _peerLink = 0;
        _who.Lost();
        _delivery.Trust = _who.Trust;
        _post.Reset();
        _options.Region.Tell(new PeerLost(_options.Peer));
        _context.Parent.Tell(new PeerLost(_options.Peer));
    }
}
