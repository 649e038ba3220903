using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace ShardedKv.Raft.Log;

/// <summary>
/// Holds a replica's log in memory: the contiguous entries after <see cref="Start"/>. An append costs amortized O(1),
/// and a slice costs one copy.
/// </summary>
/// <remarks>
/// The most recent slice is cached, so the write to disk and the appends of the same entries to each follower share one
/// array.
/// </remarks>
internal sealed class ReplicaLog
{
    private const int CapacityMin = 16;

    // The log is _entries[_first .. _first + _count]. Compaction only moves _first: while a shard's copy holds the log
    // it can have a million entries, and to copy them for each compaction would hold up the group's clients.
    private Entry[] _entries;
    private int _first;
    private int _count;
    private ImmutableArray<Entry> _lastSlice = [];

    public ReplicaLog(LogPosition start, IReadOnlyList<Entry> entries)
    {
        Start = start;
        _entries = new Entry[Math.Max(CapacityMin, entries.Count)];
        foreach (var entry in entries)
        {
            Append(entry);
        }
    }

    /// <summary>The position just before the first entry. It is always committed.</summary>
    public LogPosition Start { get; private set; }

    public LogPosition Last => _count == 0 ? Start : _entries[_first + _count - 1].Position;

    public LogIndex LastIndex => new(Start.Index.Value + _count);

    public Entry this[LogIndex index] => _entries[Offset(index)];

    /// <returns>The term of the entry or of <see cref="Start"/>, or null if the index is before the start or after the
    /// last entry.</returns>
    public Term? TermAt(LogIndex index)
    {
        if (index == Start.Index)
        {
            return Start.Term;
        }

        return index > Start.Index && index <= LastIndex ? this[index].Term : null;
    }

    public bool Holds(LogPosition position) => TermAt(position.Index) == position.Term;

    public void Append(Entry entry)
    {
        Invariant.Holds(entry.Index == LastIndex.Next(), "entries are appended without gap");
        Invariant.Holds(entry.Term >= Last.Term, "terms never fall along the log");
        if (_first + _count == _entries.Length)
        {
            Reallocate();
        }

        _entries[_first + _count++] = entry;
    }

    /// <summary>Drops the entry at <paramref name="first"/> and all after it.</summary>
    public void TruncateFrom(LogIndex first)
    {
        var offset = Offset(first);
        Array.Clear(_entries, offset, _first + _count - offset);
        _count = offset - _first;
        _lastSlice = [];
    }

    /// <summary>Drops the entry at <paramref name="last"/> and all before it; the log then starts after it.</summary>
    public void CompactTo(LogIndex last)
    {
        var start = this[last].Position;
        var dropped = Offset(last) + 1 - _first;
        Array.Clear(_entries, _first, dropped);
        _first += dropped;
        _count -= dropped;
        Start = start;
        _lastSlice = [];
        if (_count < _entries.Length / 4)
        {
            Reallocate();
        }
    }

    /// <summary>Drops all entries. The log then continues after <paramref name="start"/>.</summary>
    public void Reset(LogPosition start)
    {
        _entries = new Entry[CapacityMin];
        (_first, _count) = (0, 0);
        Start = start;
        _lastSlice = [];
    }

    /// <returns>The entries from <paramref name="first"/> to <paramref name="last"/> inclusive. The result is empty if
    /// <paramref name="last"/> is less than <paramref name="first"/>.</returns>
    public ImmutableArray<Entry> Slice(LogIndex first, LogIndex last)
    {
        if (last < first)
        {
            return [];
        }

        var length = (int)(last.Value - first.Value + 1);
        if (_lastSlice.Length == length && _lastSlice[0].Index == first)
        {
            return _lastSlice;
        }

        var slice = new Entry[length];
        Array.Copy(_entries, Offset(first), slice, 0, length);
        _lastSlice = ImmutableCollectionsMarshal.AsImmutableArray(slice);
        return _lastSlice;
    }

    /// <returns>As many entries from <paramref name="first"/> on as both limits allow. The first entry is included even
    /// if it exceeds the size limit.</returns>
    public ImmutableArray<Entry> Batch(LogIndex first, int entriesMax, int payloadBytesMax, out int payloadBytes)
    {
        var end = Math.Min(LastIndex.Value, first.Value + entriesMax - 1);
        var last = first.Value - 1;
        payloadBytes = 0;
        while (last < end)
        {
            var next = this[new LogIndex(last + 1)].Payload.Length;
            if (next > payloadBytesMax - payloadBytes && last >= first.Value)
            {
                break;
            }

            payloadBytes += next;
            last++;
        }

        return Slice(first, new LogIndex(last));
    }

    /// <returns>The payload bytes of all entries after <paramref name="index"/>.</returns>
    public long PayloadBytesAfter(LogIndex index)
    {
        long bytes = 0;
        for (var offset = (int)(index.Value - Start.Index.Value); offset < _count; offset++)
        {
            bytes += _entries[_first + offset].Payload.Length;
        }

        return bytes;
    }

    /// <returns>The index of the first entry whose term is <paramref name="term"/> or newer, or the index after the
    /// last entry if there is none.</returns>
    public LogIndex FirstIndexFrom(Term term)
    {
        int low = 0, high = _count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_entries[_first + middle].Term < term)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return new LogIndex(Start.Index.Value + 1 + low);
    }

    private void Reallocate()
    {
        var moved = new Entry[Math.Max(CapacityMin, 2 * _count)];
        Array.Copy(_entries, _first, moved, 0, _count);
        (_entries, _first) = (moved, 0);
    }

    /// <returns>The entry's position in the array.</returns>
    private int Offset(LogIndex index)
    {
        var offset = index.Value - Start.Index.Value - 1;
        Invariant.Holds(offset >= 0 && offset < _count, "an index is within the log");
        return _first + (int)offset;
    }
}
