using Akka.Actor;
using Google.Protobuf;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// The transport through Akka.Remote, for peers that have no link listener or whose listener is unreachable. It splits
/// batches into fragments that fit Akka.Remote's frame size. It limits the bytes in flight with a
/// <see cref="CreditWindow"/>, because Akka.Remote's queue is unbounded.
/// </summary>
/// <param name="link">This end's link ID.</param>
/// <param name="self">The link's actor.</param>
/// <param name="clock">Returns monotonic milliseconds.</param>
internal sealed class AkkaRemoteTransport(ulong link, PeerSettings settings, IActorRef self, Func<long> clock)
    : IPeerTransport
{
    // Credit is sent at the latest after this many batches.
    private const int UncreditedMax = 4;

    private readonly CreditWindow _window = new(settings);
    private Reassembler _inbound = new(settings);
    private IActorRef? _peer;
    private ulong _peerLink;
    private ulong _credited;
    private long _uncreditedBytes;
    private long _creditAt;

    /// <summary>The address of the peer's actor system, or null while this transport is closed.</summary>
    public Address? Address => _peer?.Path.Address;

    public bool IsBusy => false;

    public long FreeCapacity => _window.FreeCapacity;

    public long FreeBulkCapacity => _window.FreeBulkCapacity;

    /// <summary>Returns whether this transport is open to the actor system at <paramref name="address"/>.</summary>
    /// <param name="address">Of an actor system.</param>
    public bool LeadsTo(Address address) => Address is { } at && address.Host == at.Host && address.Port == at.Port;

    /// <summary>
    /// Opens the transport to the peer's link actor. A new link ID resets reassembly and flow control.
    /// </summary>
    /// <param name="peerLink">The peer's link ID.</param>
    public void Open(IActorRef peer, ulong peerLink)
    {
        _peer = peer;
        if (peerLink != _peerLink)
        {
            _peerLink = peerLink;
            _inbound = new Reassembler(settings);
            _credited = 0;
            _window.Reset();
        }
    }

    public void Close()
    {
        _peer = null;
        _peerLink = 0;
        _window.Reset();
    }

    public void SendHello(PeerWire.Hello hello) => _peer?.Tell(hello, self);

    public void Send(Batch batch, int bytes)
    {
        var (whole, number, size) = (batch.ToByteArray(), _window.Add(bytes), settings.FragmentBytesMax);
        var count = (whole.Length + size - 1) / size;
        for (var i = 0; i < count; i++)
        {
            var part = whole.AsMemory(i * size, Math.Min(size, whole.Length - (i * size)));
            _peer?.Tell(new PeerWire.Fragment(link, number, i, count, part), self);
        }
    }

    /// <returns>The whole batch if this fragment completes it, and otherwise null. Fragments with another link ID than
    /// that of the last hello are dropped.</returns>
    /// <exception cref="PeerProtocolException">The fragment breaks the protocol's bounds.</exception>
    public ReadOnlyMemory<byte>? Handle(PeerWire.Fragment fragment)
    {
        if (_peer is null || fragment.Link != _peerLink)
        {
            return null;
        }

        _uncreditedBytes += fragment.Bytes.Length;
        var whole = _inbound.Add(fragment);

        // Credit also depends on bytes, because the bulk window may hold fewer than four batches.
        if (whole is not null
            && (_inbound.Number >= _credited + UncreditedMax
                || _uncreditedBytes >= settings.BulkWindowBytesMax / 4))
        {
            Credit();
        }

        return whole;
    }

    public void Handle(PeerWire.Credit credit)
    {
        if (credit.Link == link)
        {
            _creditAt = clock();
            _window.Credit(credit.Number);
        }
    }

    /// <summary>Sends credit for the batches that have arrived since the last credit. Call it periodically.</summary>
    /// <returns>False if the peer has given no credit for too long. Batches were then lost, and only reopening the
    /// transport frees the window.</returns>
    public bool CheckCredit()
    {
        var now = clock();
        if (!_window.AwaitsCredit)
        {
            _creditAt = now;
        }

        if (_peer is not null && _inbound.Number > _credited)
        {
            Credit();
        }

        return _peer is null || now - _creditAt <= settings.SilenceMax.TotalMilliseconds;
    }

    private void Credit()
    {
        _credited = _inbound.Number;
        _uncreditedBytes = 0;
        _peer?.Tell(new PeerWire.Credit(_peerLink, _credited), self);
    }
}
