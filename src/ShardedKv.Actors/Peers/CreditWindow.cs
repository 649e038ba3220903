using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Limits the bytes that were sent to a peer but not yet acknowledged. It provides flow control for Akka.Remote, whose
/// queue is unbounded, and for relayed paths.
/// </summary>
internal sealed class CreditWindow(PeerSettings settings)
{
    private readonly Queue<(ulong Number, int Bytes)> _sent = new();
    private long _bytes;
    private ulong _number;

    /// <summary>Whether the peer has yet to acknowledge some batches.</summary>
    public bool AwaitsCredit => _sent.Count > 0;

    /// <summary>Bytes that may be sent now.</summary>
    public long FreeCapacity => settings.WindowBytesMax - _bytes;

    /// <summary>
    /// The part of <see cref="FreeCapacity"/> that bulk traffic may use. It is limited because the next heartbeat
    /// queues behind all bytes in flight.
    /// </summary>
    public long FreeBulkCapacity => settings.BulkWindowBytesMax - _bytes;

    /// <summary>Records a batch as sent.</summary>
    /// <returns>The batch's sequence number, starting at 1.</returns>
    public ulong Add(int bytes)
    {
        _number++;
        _sent.Enqueue((_number, bytes));
        _bytes += bytes;
        return _number;
    }

    /// <summary>Call when the peer has acknowledged all batches up to <paramref name="number"/>.</summary>
    public void Credit(ulong number)
    {
        while (_sent.TryPeek(out var first) && first.Number <= number)
        {
            _bytes -= first.Bytes;
            _sent.Dequeue();
        }
    }

    /// <summary>
    /// Forgets the batches in flight, because the peer has restarted or is gone and will never acknowledge them.
    /// Sequence numbers continue.
    /// </summary>
    public void Reset()
    {
        _sent.Clear();
        _bytes = 0;
    }
}
