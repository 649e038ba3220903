using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>What may be on its way through Akka.Remote, whose queue has no bound of its own: so many bytes beyond what the peer has said that it took.</summary>
internal sealed class CreditWindow(PeerSettings settings)
{
    private readonly Queue<(ulong Number, int Bytes)> _sent = new();
    private long _bytes;
    private ulong _number;

    /// <summary>Whether batches are on their way that the peer has not yet said it took.</summary>
    public bool AwaitsCredit => _sent.Count > 0;

    /// <summary>Bytes that may be sent now.</summary>
    public long Room => settings.WindowBytesMax - _bytes;

    /// <summary>The part of <see cref="Room"/> that bulk may use: what is on its way stands before the next heartbeat.</summary>
    public long BulkRoom => settings.BulkWindowBytesMax - _bytes;

    /// <returns>The batch's number: 1, 2 and so on.</returns>
    public ulong Add(int bytes)
    {
        _number++;
        _sent.Enqueue((_number, bytes));
        _bytes += bytes;
        return _number;
    }

    /// <summary>The peer has taken all batches up to <paramref name="number"/>.</summary>
    public void Credit(ulong number)
    {
        while (_sent.TryPeek(out var first) && first.Number <= number)
        {
            _bytes -= first.Bytes;
            _sent.Dequeue();
        }
    }

    /// <summary>The peer's end is new: what was on its way is lost or will be answered by nobody, so it uses up no credit. Numbers go on.</summary>
    public void Reset()
    {
        _sent.Clear();
        _bytes = 0;
    }
}
