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
/// the peer's hellos, <see cref="PeerWays"/> holds the transports, <see cref="PeerRouting"/> chooses between the direct
/// path and relays, and <see cref="PeerPost"/> batches outgoing messages. These components are not thread-safe, and run
/// only inside this actor. Batches that arrive on a connection bypass the actor (<see cref="Delivery"/>).
/// <para>Delivery is not guaranteed. Messages are dropped when a queue is full or the link goes down, and their senders
/// must retry.</para>
/// </remarks>
internal sealed class PeerLink : UntypedActor, IWithTimers
{
    private readonly LinkEnd _end;
    private readonly TimeSpan _helloInterval;
    private readonly SharedLinkMap _network;
    private readonly Action _lookAtRoutes;
    private BackupTicks? _backupHellos;

    public PeerLink(PeerLinkOptions options)
    {
        var link = Self;
        (_helloInterval, _network) = (options.Settings.HelloInterval, options.Network);
        _lookAtRoutes = () => link.Tell(RoutesChanged.Instance, ActorRefs.NoSender);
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
        _network.RoutesChanged += _lookAtRoutes;

        // Backup ticks keep the hellos going if the thread pool is starved. The peer closes a silent link, and a new
        // connection would need the thread pool.
        var link = Self;
        _backupHellos = new(_helloInterval, () => link.Tell(Due.Hello, ActorRefs.NoSender));
    }

    protected override void PostStop()
    {
        _backupHellos?.Stop();
        _network.RoutesChanged -= _lookAtRoutes;
        Context.System.EventStream.Unsubscribe(Self);
        try
        {
            _end.Post.Send();
        }
        finally
        {
            _end.Ways.Close();
            _end.Routing.Reset();
        }
    }

    protected override void OnReceive(object message)
    {
        if (message is PeerMessage { Kind: PeerMessageKind.Renewal or PeerMessageKind.RenewalAnswer } ofLease)
        {
            _end.Routing.Carries(ofLease);
        }

        if (_end.Post.TryTake(message, _end.Admission.Trust))
        {
            return;
        }

        switch (message)
        {
            case PeerWire.Fragment fragment:
                _end.Receive(fragment);
                break;
            case PeerWire.Credit credit:
                _end.Take(credit);
                _end.Post.Send();
                break;
            case PeerWire.Hello hello:
                _end.Admission.Greet(hello);
                _end.Routing.Look();
                break;
            case ConnectionSpeaks speaks:
                _end.Admission.Greet(speaks.Connection, speaks.Hello);
                _end.Routing.Look();
                break;
            case RelayHop hop:
                if (_end.Routing.OpenForRelay())
                {
                    _end.Post.Relay(hop);
                }

                break;
            case LinkItemArrived arrived:
                _end.Receive(arrived.Item);
                _end.Post.Send();
                break;
            case BytesArrived:
                _end.Routing.ConfirmArrival();
                break;
            case Due.Route or RoutesChanged:
                _end.Routing.Look();
                _end.Post.Send();
                break;
            case ConnectionOver over:
                _end.Take(over);
                Timers.StartSingleTimer(Due.Dial, Due.Dial, _end.Ways.RetryIn);
                break;
            case DialFailed failed:
                _end.Ways.Take(failed);
                Timers.StartSingleTimer(Due.Dial, Due.Dial, _end.Ways.RetryIn);
                break;
            case Due.Dial:
                _end.Ways.Dial(_end.Hellos.Own());
                break;
            case Due.Hello:
                _backupHellos?.TimerHasTicked();
                _end.LookAround();
                break;
            case HostedReplicas hosted:
                _end.Take(hosted);
                break;
            case IdentityIs or DiskIs or LeadsAre:
                _end.Hellos.Describe(message);
                break;
            case ExpectPeer expect:
                _end.Take(expect);
                break;
            case PeerIsAt found:
                _end.Hellos.Take(found);
                break;
            case DisassociatedEvent gone:
                _end.Take(gone);
                break;
            case QuarantinedEvent quarantined:
                _end.Hellos.Take(quarantined);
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
