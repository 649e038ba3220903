using System.Buffers;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Google.Protobuf;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// One end of the only path between two nodes: knows who speaks there, looks after the ways to it (<see cref="PeerWays"/>), and sends what everybody here has for it
/// (<see cref="PeerPost"/>).
/// </summary>
/// <remarks>A hello names node, incarnation and cluster; nothing is taken from a peer that has not said hello, or whose incarnation the cluster does not know as the peer.</remarks>
internal sealed class PeerLink : UntypedActor, IWithTimers
{
    private readonly SelfAtLink _self;
    private readonly ILoggingAdapter _log = Context.GetLogger();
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
    private BackupTicks? _backupHellos;

    public PeerLink(PeerLinkOptions options)
    {
        _options = options;
        _self = new SelfAtLink(options.Self, options.Link);
        _who = new PeerAtLink(options.Settings.HelloInterval, _log);
        _oneWay = new OneWayConnection(2 * options.Settings.SilenceMax);
        _delivery = new Delivery(options, Self, Context.Parent);
        _remoting = new RemotingWay(options.Link, options.Settings, Self, options.Clock);
        _ways = new PeerWays(options, Self, _remoting);
        _post = new PeerPost(options, _ways, Self, _log);
        var end = new LinkEnd(
            OwnHello, Admit, Deliver, Lose, time => Timers.StartSingleTimer(Due.Route, Due.Route, time));
        _routing = new PeerRouting(options, _ways, end, _log);
        _quarantine = new RemotingQuarantine(Context.System, options.PeerRoot, options.Region);
        _search = new PeerSearch(options.Settings.SearchAfter, options.Clock());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsUp => _ways.Current is not null;

    private long HeardAt => Math.Max(Math.Max(_heardAt, _routing.HeardAt), _ways.HeardAt);

    /// <summary>The name of the link to <paramref name="peer"/> below its node actor.</summary>
    public static string NameFor(NodeName peer) => $"peer-{peer.Value}";

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
        Timers.StartPeriodicTimer(Due.Hello, Due.Hello, TimeSpan.Zero, _options.Settings.HelloInterval);

        // The peer closes a silent link, and a new connection needs the thread pool.
        var link = Self;
        _backupHellos = new(_options.Settings.HelloInterval, () => link.Tell(Due.Hello, ActorRefs.NoSender));
    }

    protected override void PostStop()
    {
        _backupHellos?.Stop();
        Context.System.EventStream.Unsubscribe(Self);
        try
        {
            _post.Send();
        }
        finally
        {
            _ways.Close();
            _routing.Reset();
        }
    }

    protected override void OnReceive(object message)
    {
        if (message is PeerMessage { Kind: PeerMessageKind.Renewal })
        {
            _routing.Look(isUrgent: true);
        }

        if (_post.TryTake(message, _who.Trust))
        {
            return;
        }

        switch (message)
        {
            case PeerWire.Fragment fragment:
                _heardAt = _options.Clock();
                Receive(fragment, static (link, piece) => link.Take(piece));
                break;
            case PeerWire.Credit credit:
                _remoting.Take(credit);
                _post.Send();
                break;
            case PeerWire.Hello hello:
                Greet(hello);
                _routing.Look();
                break;
            case ConnectionSpeaks speaks:
                Greet(speaks.Connection, speaks.Hello);
                _routing.Look();
                break;
            case RelayHop hop:
                if (_routing.CanRelay)
                {
                    _post.Relay(hop);
                }

                break;
            case LinkItemArrived arrived:
                Receive(arrived.Item, static (link, item) => link._routing.Take(item));
                _post.Send();
                break;
            case Due.Route:
                _routing.Look();
                _post.Send();
                break;
            case ConnectionOver over:
                Take(over);
                break;
            case DialFailed failed:
                _ways.Take(failed);
                Timers.StartSingleTimer(Due.Dial, Due.Dial, _ways.RetryIn);
                break;
            case Due.Dial:
                _ways.Dial(OwnHello());
                break;
            case Due.Hello:
                _backupHellos?.TimerHasTicked();
                LookAround();
                break;
            case HostedReplicas hosted:
                _delivery.Hosted = hosted;
                break;
            case IdentityIs or DiskIs or LeadsAre:
                if (_self.Take(message))
                {
                    Hello();
                }

                break;
            case ExpectPeer expect:
                _ways.Learn(expect.LinkAddress);
                _registeredAt = expect.Address;
                _who.Expect(_self.Identity, expect.Known);
                _delivery.Trust = _who.Trust;
                break;
            case PeerIsAt found:
                Take(found);
                break;
            case DisassociatedEvent gone:
                if (_remoting.LeadsTo(gone.RemoteAddress))
                {
                    LoseDirect();
                }

                break;
            case QuarantinedEvent quarantined:
                if (_quarantine.Take(quarantined))
                {
                    Hello();
                }

                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private PeerWire.Hello OwnHello() => _self.Hello(_peerLink, _quarantine.Uid) with
    {
        Relays = _options.Links is not null,
        Callee = _options.Peer,
        CalleeAddress = _registeredAt.Length == 0 ? "" : _foundAt ?? _registeredAt,
    };

    /// <summary>Through Akka.Remote the peer says where its links are. One that has no link to this node yet makes it when its node actor hears who this is.</summary>
    private void Hello()
    {
        if (_ways.Current is { } way)
        {
            way.Say(OwnHello());
            if (way is RelayedWay)
            {
                _ways.Direct?.Say(OwnHello());
            }
        }
        else if (!_options.IsClient && _search.IsDue(_ways.MayDial, _options.Clock()))
        {
            Context.ActorSelection($"{_options.PeerRoot}/{NameFor(_options.Self.Node)}").Tell(OwnHello(), Self);
            Context.ActorSelection(_options.PeerRoot).Tell(OwnHello() with { Link = 0, KnownLink = 0 }, Context.Parent);
        }
    }

    private void Take(PeerIsAt found)
    {
        if (found.PeerRoot != _options.PeerRoot)
        {
            _options = _options with { PeerRoot = found.PeerRoot, Reconnect = found.Reconnect };
            _quarantine = new RemotingQuarantine(Context.System, found.PeerRoot, _options.Region);
        }

        _foundAt = found.Address;
        _search.Found();
        Hello();
    }

    /// <summary>Answers a hello that came through Akka.Remote.</summary>
    private void Greet(PeerWire.Hello hello)
    {
        var verdict = Judge(hello);
        if (verdict == ClaimVerdict.IsSecond)
        {
            Sender.Tell(_self.HelloOfTheFirst(_who.Holder), Self);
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
            Sender.Tell(OwnHello(), Self);
        }

        if (!_ways.OpenRemoting(hello, Sender, now))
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

    private void Greet(PeerConnection connection, PeerWire.Hello hello)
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
            if (_ways.HasOlder(connection))
            {
                LoseDirect();
                Judge(hello);
            }

            Meet(hello);
            _ways.Add(connection);
            connection.Admit(Self, _delivery);
            if (!connection.IsOwn)
            {
                connection.Say(OwnHello());
                _ways.Dial(OwnHello());
            }
        }

        See(hello);
    }

    /// <summary>Takes a hello that came through relays.</summary>
    private bool Admit(PeerWire.Hello hello)
    {
        // The peer's former end may still be heard through a slow relay after the new one has connected.
        var isOther = hello.Link != _peerLink && IsUp;
        if ((isOther && _options.Clock() - _ways.HeardAt < WayChoice.Grace.TotalMilliseconds)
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

    private void Deliver(ByteString batch, ulong peerLink)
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
            Context.Parent.Tell(new NameTaken(first, _options.Peer));
            return null;
        }

        var verdict = _who.Meet(_self.Identity, hello.Identity, new MonotonicTime(HeardAt), new MonotonicTime(_options.Clock()));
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
        Context.Parent.Tell(new PeerSeen(hello.Identity)
        {
            Disk = hello.Disk,
            Leads = _who.Trust == PeerTrust.All ? hello.Leads : [],
            Detour = _ways.Current is RemotingWay ? _ways.Failure : null,
        });
    }

    private void Take(ConnectionOver over)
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
        Timers.StartSingleTimer(Due.Dial, Due.Dial, _ways.RetryIn);
    }

    private void Take(PeerWire.Fragment fragment)
    {
        if (_remoting.Take(fragment) is { } whole)
        {
            _delivery.HandOn(Batch.Parser.ParseFrom(new ReadOnlySequence<byte>(whole)));
        }
    }

    private void Receive<T>(T received, Action<PeerLink, T> take)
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

    private void LookAround()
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
        _routing.Look();
    }

    private void Lose()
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
        Context.Parent.Tell(new PeerLost(_options.Peer));
    }

    /// <summary>To itself.</summary>
    private enum Due
    {
        Hello,
        Dial,
        Route,
    }
}
