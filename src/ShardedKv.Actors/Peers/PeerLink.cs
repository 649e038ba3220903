using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// The actor at this node's end of the link to one peer. The store's regular traffic to the peer passes through it.
/// </summary>
/// <remarks>
/// The actor only dispatches messages to the components in <see cref="LinkEnd"/>. <see cref="PeerAdmission"/> checks
/// the peer's hellos, <see cref="PeerTransports"/> holds the transports, <see cref="PeerRouting"/> chooses between the
/// direct path and relays, and <see cref="PeerSender"/> batches outgoing messages. These components are not
/// thread-safe, and run only inside this actor. Batches that arrive on a connection bypass the actor
/// (<see cref="Delivery"/>).
/// <para>Delivery is not guaranteed. Messages are dropped when a queue is full or the link goes down, and their senders
/// must retry.</para>
/// </remarks>
internal sealed class PeerLink : UntypedActor, IWithTimers
{
    private readonly LinkEnd _end;
    private readonly TimeSpan _helloInterval;
    private readonly SharedLinkMap _network;
    private readonly Action _onRoutesChanged;
    private BackupTicks? _backupHellos;

    public PeerLink(PeerLinkOptions options)
    {
        var link = Self;
        (_helloInterval, _network) = (options.Settings.HelloInterval, options.Network);
        _onRoutesChanged = () => link.Tell(RoutesChanged.Instance, ActorRefs.NoSender);
        _end = new LinkEnd(options, Context, time => Timers.StartSingleTimer(Due.Route, Due.Route, time));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The name of the link to <paramref name="peer"/> below its node actor.</summary>
    public static string NameFor(NodeName peer) => $"peer-{peer.Value}";

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
        Timers.StartPeriodicTimer(Due.Hello, Due.Hello, TimeSpan.Zero, _helloInterval);
        _network.RoutesChanged += _onRoutesChanged;

        // Backup ticks keep the hellos going if the thread pool is starved. The peer closes a silent link, and a new
        // connection would need the thread pool.
        var link = Self;
        _backupHellos = new(_helloInterval, () => link.Tell(Due.Hello, ActorRefs.NoSender));
    }

    protected override void PostStop()
    {
        _backupHellos?.Stop();
        _network.RoutesChanged -= _onRoutesChanged;
        Context.System.EventStream.Unsubscribe(Self);
        try
        {
            _end.Sender.Send();
        }
        finally
        {
            _end.Transports.Close();
            _end.Routing.Reset();
        }
    }

    protected override void OnReceive(object message)
    {
        if (message is PeerMessage { Kind: PeerMessageKind.Renewal or PeerMessageKind.RenewalAnswer } ofLease)
        {
            _end.Routing.TrackLeaseMessage(ofLease);
        }

        if (_end.Sender.TryHandle(message, _end.Admission.Trust))
        {
            return;
        }

        switch (message)
        {
            case PeerWire.Fragment fragment:
                _end.Receive(fragment);
                break;
            case PeerWire.Credit credit:
                _end.Handle(credit);
                _end.Sender.Send();
                break;
            case PeerWire.Hello hello:
                _end.Admission.HandleHello(hello);
                _end.Routing.CheckRoute();
                break;
            case HelloReceived speaks:
                _end.Admission.HandleHello(speaks.Connection, speaks.Hello);
                _end.Routing.CheckRoute();
                break;
            case RelayHop hop:
                if (_end.Routing.OpenForRelay())
                {
                    _end.Sender.Relay(hop);
                }

                break;
            case LinkItemArrived arrived:
                _end.Receive(arrived.Item);
                _end.Sender.Send();
                break;
            case BytesArrived:
                _end.Routing.ConfirmArrival();
                break;
            case Due.Route or RoutesChanged:
                _end.Routing.CheckRoute();
                _end.Sender.Send();
                break;
            case PeerConnectionClosed over:
                _end.Handle(over);
                Timers.StartSingleTimer(Due.Dial, Due.Dial, _end.Transports.RetryIn);
                break;
            case DialFailed failed:
                _end.Transports.HandleDialFailure(failed);
                Timers.StartSingleTimer(Due.Dial, Due.Dial, _end.Transports.RetryIn);
                break;
            case Due.Dial:
                _end.Transports.Dial(_end.Hellos.Build());
                break;
            case Due.Hello:
                _backupHellos?.TimerHasTicked();
                _end.Tick();
                break;
            case HostedReplicas hosted:
                _end.Handle(hosted);
                break;
            case IdentityIs or DiskIs or LeadsAre:
                _end.Hellos.UpdateSelf(message);
                break;
            case ExpectPeer expect:
                _end.Handle(expect);
                break;
            case PeerLocated found:
                _end.Hellos.Handle(found);
                break;
            case DisassociatedEvent gone:
                _end.Handle(gone);
                break;
            case QuarantinedEvent quarantined:
                _end.Hellos.Handle(quarantined);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>The timer messages that the link sends to itself.</summary>
    private enum Due
    {
        Hello,
        Dial,
        Route,
    }

    /// <summary>
    /// Tells the link that the node's routes have changed. Another link may send it after this one has stopped.
    /// </summary>
    private sealed class RoutesChanged : IDeadLetterSuppression
    {
        public static readonly RoutesChanged Instance = new();
    }
}
