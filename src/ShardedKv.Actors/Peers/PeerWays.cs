using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Peers;

/// <summary>To a link: the peer cannot be connected with, and why. A connection that comes about speaks for itself.</summary>
internal sealed record DialFailed(string Reason) : IDeadLetterSuppression;

/// <summary>
/// The ways to a peer: a connection that this node made, one that the peer made, and Akka.Remote. Each end sends on its own connection, so that neither has to agree with the other which one
/// stays; on the peer's where its own cannot be made; and through Akka.Remote where no connection comes about.
/// A relayed way replaces all of these while they do not work. For the link's actor alone.
/// </summary>
/// <param name="link">The link's actor.</param>
internal sealed class PeerWays(PeerLinkOptions options, IActorRef link, RemotingWay remoting)
{
    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(1);

    // Between two tries: while nothing else carries the traffic, and while something does.
    private static readonly TimeSpan RetrySoon = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryLater = TimeSpan.FromSeconds(5);

    private PeerConnection? _own;
    private PeerConnection? _theirs;

    // Until the connection is let in or has ended.
    private bool _isDialing;
    private long? _heardByRemotingAt;
    private string _learned = "";

    /// <summary>Where the peer's links listen; empty: nobody knows of any.</summary>
    public string Address { get; private set; } = options.LinkAddress;

    /// <summary>Null: the peer cannot be spoken to.</summary>
    public IPeerWay? Current => Relayed ?? Direct;

    /// <summary>Null unless other nodes carry the traffic.</summary>
    public RelayedWay? Relayed { get; set; }

    /// <summary>The way without relays; null if there is none.</summary>
    public IPeerWay? Direct => (IPeerWay?)_own ?? (IPeerWay?)_theirs ?? (remoting.Address is null ? null : remoting);

    public bool IsConnected => _own is not null || _theirs is not null;

    /// <summary>Why this node cannot connect with the peer's links; null: it can, or has not tried.</summary>
    public string? Failure { get; private set; }

    /// <summary>When something last came on a connection; monotonic milliseconds.</summary>
    public long HeardAt => Math.Max(_own?.HeardAt ?? 0, _theirs?.HeardAt ?? 0);

    /// <summary>How long the way has taken nothing; milliseconds.</summary>
    public long BusyFor => Direct is PeerConnection connection ? connection.BusyFor : 0;

    public TimeSpan RetryIn => Current is null ? RetrySoon : RetryLater;

    /// <summary>The peer's links may be tried.</summary>
    public bool MayDial => options.Links is not null && Address.Length > 0;

    /// <summary>The cluster has it from the peer. Empty changes nothing.</summary>
    /// <remarks>Nor does a repetition: the peer may have moved since, and another node may be there.</remarks>
    public void Learn(string address)
    {
        if (address.Length > 0 && address != _learned)
        {
            Address = _learned = address;
        }
    }

    /// <summary>The peer itself says where its links listen; empty: it has none.</summary>
    public void Hear(string address) => Address = address;

    /// <summary>Somebody else speaks where the peer's links were thought to be.</summary>
    public void Mistake() => Address = "";

    public bool Has(PeerConnection connection) => _own == connection || _theirs == connection;

    /// <summary>Whether a connection of the same maker is there. Since nobody makes a second one, that one is dead.</summary>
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

    /// <summary>A connection has ended, maybe one that was never let in.</summary>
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

    public void Take(DialFailed failed)
    {
        _isDialing = false;
        Failure = failed.Reason;
    }

    /// <summary>The peer says hello through Akka.Remote while no connection is there. That carries the traffic if the peer has no links, or if after a hello interval neither end has
    /// reached the other's.</summary>
    /// <returns>Whether it does.</returns>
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

    /// <summary>Ends all direct ways to the peer.</summary>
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
            // Such as a shortage of file descriptors or threads. Unless the link is told, it never dials again.
            pipe?.Dispose();
            link.Tell(new DialFailed(failure.Message));
        }
    }
}
