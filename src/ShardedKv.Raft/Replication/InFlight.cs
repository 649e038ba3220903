using System.Runtime.InteropServices;

namespace ShardedKv.Raft.Replication;

/// <summary>The appends one follower has not answered, oldest first: their last indexes and sizes, in a ring that grows to its bound.</summary>
/// <param name="entriesMax">Of one append.</param>
internal sealed class InFlight(int appendsMax, long bytesMax, int entriesMax = 1)
{
    /// <summary>The bound on the number of appends keeps small ones from flooding a follower. For a distant follower
    /// that catches up on small entries it would leave the link idle, so large appends may be so many times more.
    /// </summary>
    private const int LargeAppendsFactor = 8;

    private const int LargeAppendEntries = 64;

    private readonly long _ringMax = (long)appendsMax * (entriesMax < LargeAppendEntries ? 1 : LargeAppendsFactor);
    private Append[] _ring = new Append[Math.Min(4, appendsMax)];
    private int _head;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Full by number or by bytes. The append that passes the bytes is let through, so that one of any size can go.</summary>
    public bool IsFull => Count >= appendsMax || Bytes >= bytesMax;

    /// <param name="entries">How many wait to be sent.</param>
    public bool HasRoomFor(long entries) => !IsFull || (entries >= LargeAppendEntries && HasRoomForLarge);

    private bool HasRoomForLarge => Count < _ringMax && Bytes < bytesMax;

    public void Add(LogIndex last, int payloadBytes)
    {
        Invariant.Holds(HasRoomForLarge, "no append is sent beyond the window");
        if (Count == _ring.Length)
        {
            var grown = new Append[Math.Min(_ringMax, _ring.Length * 2)];
            for (var i = 0; i < Count; i++)
            {
                grown[i] = _ring[(_head + i) % _ring.Length];
            }

            _ring = grown;
            _head = 0;
        }

        _ring[(_head + Count) % _ring.Length] = new Append(last, payloadBytes);
        Bytes += payloadBytes;
        Count++;
    }

    public void FreeTo(LogIndex match)
    {
        while (Count > 0 && _ring[_head].Last <= match)
        {
            Bytes -= _ring[_head].Bytes;
            _head = (_head + 1) % _ring.Length;
            Count--;
        }
    }

    public void Clear()
    {
        _head = 0;
        Count = 0;
        Bytes = 0;
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Append(LogIndex Last, int Bytes);
}
