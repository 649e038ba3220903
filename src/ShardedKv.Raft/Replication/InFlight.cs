using System.Runtime.InteropServices;

namespace ShardedKv.Raft.Replication;

/// <summary>
/// Limits the unacknowledged appends to one follower. It keeps the last index and size of each, oldest first, in a ring
/// buffer that grows on demand.
/// </summary>
/// <param name="entriesMax">The maximum number of entries in one append.</param>
internal sealed class InFlight(int appendsMax, long bytesMax, int entriesMax = 1)
{
    /// <summary>
    /// The factor by which large appends may exceed the limit on the number of appends. That limit keeps small appends
    /// from flooding a follower, but it would leave the link idle while a distant follower catches up on many small
    /// entries.
    /// </summary>
    private const int LargeAppendsFactor = 8;

    private const int LargeAppendEntries = 64;

    private readonly long _ringMax = (long)appendsMax * (entriesMax < LargeAppendEntries ? 1 : LargeAppendsFactor);
    private Append[] _ring = new Append[Math.Min(4, appendsMax)];
    private int _head;

    // True if the last append went beyond the window and still had few entries, because their bytes filled it.
    // More such appends would be a flood, which the leader sends again after every rejection.
    private bool _lastWasSmallExcess;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>
    /// Whether the limit on appends or on bytes has been reached. The append that crosses the byte limit is still
    /// allowed, so an append of any size can be sent.
    /// </summary>
    public bool IsFull => Count >= appendsMax || Bytes >= bytesMax;

    /// <param name="entries">The number of entries that are waiting to be sent.</param>
    public bool HasCapacityFor(long entries) =>
        !IsFull || (entries >= LargeAppendEntries && HasCapacityForLarge && !_lastWasSmallExcess);

    private bool HasCapacityForLarge => Count < _ringMax && Bytes < bytesMax;

    public void Add(LogIndex last, int payloadBytes)
    {
        Invariant.Holds(HasCapacityForLarge, "no append is sent beyond the window");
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

        _lastWasSmallExcess = Count >= appendsMax
            && last.Value - _ring[(_head + Count - 1) % _ring.Length].Last.Value < LargeAppendEntries;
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
