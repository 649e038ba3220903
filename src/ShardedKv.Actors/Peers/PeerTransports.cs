using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Tells a link why it could not connect to its peer. A successful connection reports itself with
/// <see cref="HelloReceived"/>.
/// </summary>
internal sealed record DialFailed(string Reason) : IDeadLetterSuppression;

/// <summary>
/// Holds the transports to one peer, dials it, and selects the transport on which to send. Only the link's actor may
/// use it.
/// </summary>
/// <remarks>
/// Each end prefers the connection that it dialed itself, so the two ends need not agree on which connection to keep.
/// It sends on the peer's connection if it has none of its own, and through Akka.Remote if there is neither. A relayed
/// path, while one is set, takes precedence over all of these.
/// </remarks>
/// <param name="link">The link's actor.</param>
internal sealed class PeerTransports(PeerLinkOptions options, IActorRef link, AkkaRemoteTransport remoting)
{
    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(1);

    // The pause between two dials is short while the link is down, and long while another transport works.
    private static readonly TimeSpan RetrySoon = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryLater = TimeSpan.FromSeconds(5);

    private PeerConnection? _own;
    private PeerConnection? _theirs;

    // True from the start of a dial until it fails, or its connection is admitted or ends.
    private bool _isDialing;
    private long? _heardByRemotingAt;
    private string _learned = "";

    /// <summary>The address of the peer's link listener, or empty if none is known.</summary>
    public string Address { get; private set; } = options.LinkAddress;

    /// <summary>The transport on which to send, or null if the peer is unreachable.</summary>
    public IPeerTransport? Current => Relayed ?? Direct;

    /// <summary>Null unless other nodes carry the traffic.</summary>
    public RelayedTransport? Relayed { get; set; }

    /// <summary>The preferred transport without relays, or null if there is none.</summary>
    public IPeerTransport? Direct =>
        (IPeerTransport?)_own ?? (IPeerTransport?)_theirs ?? (remoting.Address is null ? null : remoting);

    public bool IsConnected => _own is not null || _theirs is not null;

    /// <summary>Why the last dial failed. Null if no dial has failed since the last successful one.</summary>
    public string? Failure { get; private set; }

    /// <summary>When data last arrived on either connection, in monotonic milliseconds.</summary>
    public long HeardAt => Math.Max(_own?.HeardAt ?? 0, _theirs?.HeardAt ?? 0);

    /// <summary>How long the preferred connection has been unable to accept data, in milliseconds.</summary>
    public long BusyFor => Direct is PeerConnection connection ? connection.BusyFor : 0;

    public TimeSpan RetryIn => Current is null ? RetrySoon : RetryLater;

    /// <summary>Whether this node can make connections, and has an address for the peer.</summary>
    public bool MayDial => options.Links is not null && Address.Length > 0;

    /// <summary>Adopts the link address that the cluster has recorded for the peer, unless it is empty.</summary>
    /// <remarks>
    /// An address that was already adopted is ignored, because the peer may have moved since, and another node may now
    /// listen at it.
    /// </remarks>
    public void SetRegisteredAddress(string address)
    {
        if (address.Length > 0 && address != _learned)
        {
            Address = _learned = address;
        }
    }

    /// <summary>Adopts the link address from the peer's own hello. It is empty if the peer has no listener.</summary>
    public void SetAnnouncedAddress(string address) => Address = address;

    /// <summary>Forgets the peer's link address, because another node has answered at it.</summary>
    public void ForgetAddress() => Address = "";

    public bool Has(PeerConnection connection) => _own == connection || _theirs == connection;

    /// <summary>
    /// Whether a connection in the same direction already exists. A node dials only when it has no connection of its
    /// own, so the existing one must be dead.
    /// </summary>
    public bool HasOlder(PeerConnection connection) => (connection.IsOwn ? _own : _theirs) is not null;

    public void Add(PeerConnection connection)
    {
        if (connection.IsOwn)
        {
            (_own, _isDialing, Failure) = (connection, false, null);
        }
        else
        {
            _theirs = connection;
        }

        remoting.Close();
        _heardByRemotingAt = null;
    }

    /// <summary>Call when a connection has ended, even one that was never admitted.</summary>
    public void Ended(PeerConnection connection) => _isDialing &= !connection.IsOwn;

    /// <summary>Tries to connect, unless that is under way, done, or the peer's address is not known.</summary>
    public void Dial(PeerWire.Hello hello)
    {
        if (MayDial && _own is null && !_isDialing)
        {
            _isDialing = true;
            _ = DialAsync(options.Links!, Address, hello);
        }
    }

    public void HandleDialFailure(DialFailed failed)
    {
        _isDialing = false;
        Failure = failed.Reason;
    }

    /// <summary>
    /// Call when a hello arrives through Akka.Remote while there is no connection. Akka.Remote becomes the transport if
    /// either node has no links of its own, or if no connection has come about for half a hello interval.
    /// </summary>
    /// <returns>Whether Akka.Remote now carries the traffic.</returns>
    public bool OpenRemoting(PeerWire.Hello hello, IActorRef peer, long now)
    {
        _heardByRemotingAt ??= now;
        if (remoting.Address is null && options.Links is not null && hello.Identity.LinkAddress.Length > 0
            && now - _heardByRemotingAt < options.Settings.HelloInterval.TotalMilliseconds / 2)
        {
            return false;
        }

        remoting.Open(peer, hello.Link);
        return true;
    }

    public void SendDirectly(LinkItem item)
    {
        if (Direct is PeerConnection connection)
        {
            connection.Send(item);
        }
        else
        {
            Direct?.Send(new Batch { Links = { item } }, item.CalculateSize());
        }
    }

    /// <summary>Closes both connections and the Akka.Remote transport. A relayed path stays.</summary>
    public void Close()
    {
        _own?.Dispose();
        _theirs?.Dispose();
        (_own, _theirs, _heardByRemotingAt) = (null, null, null);
        _learned = "";
        remoting.Close();
    }

    private async Task DialAsync(ILinkTransport links, string address, PeerWire.Hello hello)
    {
        using var patience = new CancellationTokenSource(ConnectMax);
        LinkPipe? pipe = null;
        try
        {
            pipe = await links.ConnectAsync(address, patience.Token).ConfigureAwait(false);
            new PeerConnection(pipe, isOwn: true, options.Settings, options.Clock).Begin(link, hello);
        }
        catch (LinkException refused)
        {
            link.Tell(new DialFailed(refused.Message));
        }
        catch (OperationCanceledException)
        {
            link.Tell(new DialFailed($"{address} did not answer within {ConnectMax.TotalSeconds:0} s"));
        }
        catch (Exception failure)
        {
            // The cause may be a shortage of file descriptors or threads. The link must be told, or it never dials
            // again.
            pipe?.Dispose();
            link.Tell(new DialFailed(failure.Message));
        }
    }
}
