using System.Runtime.InteropServices;
using ShardedKv.Engine.Store;

namespace ShardedKv.Storage.Memory;

/// <summary>All durable keys of one range, in one array, without the prefix that they share. Immutable.</summary>
internal sealed class SortedKeys
{
    private const int OverheadBytes = 512;

    /// <summary>The offset of each key and of their end, and then the keys.</summary>
    private readonly byte[] bytes;

    private readonly int prefixBytes;
    private Verdict? verdict;

    /// <param name="keys">In ascending order, and without the prefix.</param>
    /// <param name="since">The number of the first view that has exactly these keys.</param>
    public SortedKeys(StoreRange range, int prefixBytes, List<ReadOnlyMemory<byte>> keys, long since)
    {
        (Range, this.prefixBytes, Count, Since) = (range, prefixBytes, keys.Count, since);
        var at = (Count + 1) * sizeof(int);
        bytes = GC.AllocateUninitializedArray<byte>(at + keys.Sum(static key => key.Length));
        var offsets = MemoryMarshal.Cast<byte, int>(bytes.AsSpan(0, at));
        for (var place = 0; place < Count; at += keys[place++].Length)
        {
            offsets[place] = at;
            keys[place].Span.CopyTo(bytes.AsSpan(at));
        }

        offsets[Count] = at;
    }

    public StoreRange Range { get; }

    public int Count { get; }

    public long Since { get; }

    /// <summary>The memory that it takes in a cache.</summary>
    public int Bytes => OverheadBytes + bytes.Length + Range.First.Length + Range.End.Length;

    public ReadOnlyMemory<byte> this[int place] =>
        MemoryMarshal.Cast<byte, int>(bytes.AsSpan(place * sizeof(int), 2 * sizeof(int))) is var ends
            ? new(bytes, ends[0], ends[1] - ends[0])
            : default;

    /// <summary>Counts the keys that are less than a whole key, which need not be in the range.</summary>
    public int CountBelow(ReadOnlySpan<byte> key)
    {
        if (!Range.Contains(key))
        {
            return key.SequenceCompareTo(Range.First) < 0 ? 0 : Count;
        }

        return CountBelow(key[prefixBytes..], 0, Count);
    }

    /// <summary>Counts the keys that are less than one without its prefix, if that is known to be within bounds.
    /// </summary>
    public int CountBelow(ReadOnlySpan<byte> key, int low, int high)
    {
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = this[middle].Span.SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Whether all keys have one of the endings. The answer is kept for the next caller with the same ones.
    /// </summary>
    public bool AllHave(KeyEndings endings)
    {
        if (verdict is not { } known || !known.Endings.AreSame(endings))
        {
            verdict = known = new(endings, Enumerable.Range(0, Count).All(place => endings.Fit(this[place].Span)));
        }

        return known.AllHaveOne;
    }

    /// <summary>The keys that the range has after a flush.</summary>
    /// <param name="change">The flushed table's first entry in the range.</param>
    public SortedKeys With(MemtableEntry? change, long since)
    {
        var (keys, place) = (new List<ReadOnlyMemory<byte>>(2 * Count), 0);
        for (; change is { } entry && Range.Contains(entry.Key); change = entry.Next())
        {
            for (var below = CountBelow(entry.Key); place < below; place++)
            {
                keys.Add(this[place]);
            }

            place += place < Count && this[place].Span.SequenceEqual(entry.Key[prefixBytes..]) ? 1 : 0;
            if (entry.Newest.Length is not null)
            {
                keys.Add(entry.KeyMemory[prefixBytes..]);
            }
        }

        for (; place < Count; place++)
        {
            keys.Add(this[place]);
        }

        return new(Range, prefixBytes, keys, since);
    }

    private sealed record Verdict(KeyEndings Endings, bool AllHaveOne);
}
