using Akka.Actor;
using Google.Protobuf;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>The way through Akka.Remote, to nodes whose links cannot be reached or that have none. Batches go in fragments below its frame size, and only so many without the
/// peer's credit, since its queue has no bound.</summary>
/// <param name="link">Names this start of this end.</param>
/// <param name="self">The link's actor.</param>
/// <param name="clock">Monotonic milliseconds.</param>
internal sealed class RemotingWay(ulong link, PeerSettings settings, IActorRef self, Func<long> clock) : IPeerWay
{
    // Batches that were taken without a word to the peer.
    private const int UncreditedMax = 4;

    private readonly CreditWindow _window = new(settings);
    private Reassembler _inbound = new(settings);
    private IActorRef? _peer;
    private ulong _peerLink;
    private ulong _credited;
    private long _uncreditedBytes;
    private long _creditAt;

    /// <summary>Where the peer's actor system listens; null: the way is not open.</summary>
    public Address? Address => _peer?.Path.Address;

    public bool IsBusy => false;

    public long Room => _window.Room;

    public long BulkRoom => _window.BulkRoom;

    /// <param name="address">Of an actor system.</param>
    public bool LeadsTo(Address address) => Address is { } at && address.Host == at.Host && address.Port == at.Port;

    /// <summary>The peer speaks by <paramref name="peer"/> from now on.</summary>
    /// <param name="peerLink">Names this start of its end.</param>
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

    public void Say(PeerWire.Hello hello) => _peer?.Tell(hello, self);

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

    /// <returns>The whole batch with its last fragment, otherwise null. What comes from a peer's end that has not said hello counts as lost.</returns>
    /// <exception cref="PeerProtocolException">The fragment breaks the protocol's bounds.</exception>
    public ReadOnlyMemory<byte>? Take(PeerWire.Fragment fragment)
    {
        if (_peer is null || fragment.Link != _peerLink)
        {
            return null;
        }

        _uncreditedBytes += fragment.Bytes.Length;
        var whole = _inbound.Add(fragment);

        // By bytes too: a window of bulk may be less than four batches.
        if (whole is not null && (_inbound.Number >= _credited + UncreditedMax || _uncreditedBytes >= settings.BulkWindowBytesMax / 4))
        {
            Credit();
        }

        return whole;
    }

    public void Take(PeerWire.Credit credit)
    {
        if (credit.Link == link)
        {
            _creditAt = clock();
            _window.Credit(credit.Number);
        }
    }

    /// <summary>Now and then: gives credit for what came since.</summary>
    /// <returns>False: the peer has given no credit for too long. Batches were lost on the way, and only a new start gives the window back.</returns>
    public bool LookAround()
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
