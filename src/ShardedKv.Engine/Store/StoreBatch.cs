using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Store;

/// <summary>One key's new state. <see cref="Value"/> is null for a deletion.</summary>
internal readonly record struct StoreWrite(byte[] Key, ReadOnlyMemory<byte>? Value);

/// <summary>Collects the writes of one applied log entry, which the store then writes atomically.</summary>
/// <remarks>A batch keeps only the last write of each key, and lists the keys in the order of their first writes. It
/// may also delete whole ranges, which must not contain any key that it writes. The batch takes ownership of the arrays
/// that it is given.</remarks>
[SuppressMessage(
    "Naming", "CA1710", Justification = "A batch is the store's own word; that it can be enumerated is a detail.")]
internal sealed class StoreBatch(LogPosition applied) : IReadOnlyCollection<StoreWrite>
{
    private readonly Dictionary<byte[], ReadOnlyMemory<byte>?> writes = new(StoreKeyComparer.Instance);
    private List<StoreRange>? deletedRanges;
    private List<SortedRun>? runs;

    /// <summary>The store's log position after this batch has been written.</summary>
    public LogPosition Applied { get; } = applied;

    public int Count => writes.Count + (runs?.Sum(run => run.Count) ?? 0);

    public IReadOnlyList<StoreRange> DeletedRanges => deletedRanges ?? (IReadOnlyList<StoreRange>)[];

    /// <summary>The size of the log entry, which stays in memory until this batch is durable.</summary>
    internal int EntryBytes { get; init; }

    /// <summary>The new values that the batch keeps apart from its <see cref="Writes"/>. No run overlaps another, a
    /// write or a deleted range. The public members treat their rows as ordinary writes.</summary>
    internal ReadOnlySpan<SortedRun> Runs => CollectionsMarshal.AsSpan(runs);

    /// <summary>How the writes change the sizes of shards, or null if they do not. The code that applies the entry has
    /// already read the replaced rows, so the store does not have to.</summary>
    internal List<(StateSection Shard, RangeSize Change)>? SizeChanges { get; private set; }

    /// <summary>The writes outside the <see cref="Runs"/>, for enumerating without an allocation. Callers must not
    /// change the dictionary.</summary>
    internal Dictionary<byte[], ReadOnlyMemory<byte>?> Writes => writes;

    public void Put(byte[] key, ReadOnlyMemory<byte> value) => Set(key, value);

    public void Delete(byte[] key) => Set(key, null);

    /// <summary>Deletes all keys in [first, end), at a cost that does not depend on their number. The store frees their
    /// space later. Later batches may write to the range again, but this one must not, because the operations of a
    /// batch are unordered.</summary>
    /// <exception cref="ArgumentException">The range is empty, or this batch writes a key in it.</exception>
    public void DeleteRange(byte[] first, byte[] end)
    {
        var range = new StoreRange(first, end);
        if (first.AsSpan().SequenceCompareTo(end) >= 0)
        {
            throw new ArgumentException(
                $"the range from {Convert.ToHexString(first)} to {Convert.ToHexString(end)} is empty", nameof(end));
        }

        DissolveRuns(run => run.Range.Overlaps(range));
        foreach (var key in writes.Keys)
        {
            ThrowIfDeleted(range, key);
        }

        (deletedRanges ??= []).Add(range);
    }

    /// <summary>Whether this batch writes or deletes the key. <paramref name="value"/> is null for a
    /// deletion.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte>? value) =>
        writes.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out value) || IsInDeletedRange(key)
        || (runs is not null && TryGetFromRun(key, out value));

    public IEnumerator<StoreWrite> GetEnumerator()
    {
        // Nothing is ever removed from the dictionary, so it enumerates in the order of insertion.
        foreach (var (key, value) in writes)
        {
            yield return new StoreWrite(key, value);
        }

        foreach (var write in runs?.SelectMany(run => run.Writes()) ?? [])
        {
            yield return write;
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal void Reserve(int rows) => writes.EnsureCapacity(rows);

    /// <summary>Adds a run, unless the batch already changes something in its range.</summary>
    /// <param name="run">The store must have no row in its range.</param>
    internal bool TryAddRun(SortedRun run)
    {
        var range = run.Range;
        if (writes.Keys.Any(key => range.Contains(key)) || DeletedRanges.Any(range.Overlaps)
            || runs?.Exists(other => range.Overlaps(other.Range)) == true)
        {
            return false;
        }

        (runs ??= []).Add(run);
        return true;
    }

    /// <summary>Turns runs into ordinary writes, which changes nothing that the batch does.</summary>
    internal void DissolveRuns(Predicate<SortedRun> which)
    {
        foreach (var run in runs?.FindAll(which) ?? [])
        {
            runs!.Remove(run);
            foreach (var (key, row) in run.Writes())
            {
                writes.Add(key, row);
            }
        }
    }

    internal void CountSize(StateSection shard, RangeSize change)
    {
        if (change != default)
        {
            (SizeChanges ??= []).Add((shard, change));
        }
    }

    private void Set(byte[] key, ReadOnlyMemory<byte>? value)
    {
        if (deletedRanges is not null)
        {
            foreach (var range in deletedRanges)
            {
                ThrowIfDeleted(range, key);
            }
        }

        foreach (var run in Runs)
        {
            if (run.Range.Contains(key))
            {
                DissolveRuns(run.Equals);
                break;
            }
        }

        writes[key] = value;
    }

    private bool TryGetFromRun(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte>? value)
    {
        foreach (var run in Runs)
        {
            if (run.Find(key) is { } place)
            {
                value = run.RowAt(place);
                return true;
            }
        }

        value = null;
        return false;
    }

    private bool IsInDeletedRange(ReadOnlySpan<byte> key)
    {
        if (deletedRanges is not null)
        {
            foreach (var range in deletedRanges)
            {
                if (range.Contains(key))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static void ThrowIfDeleted(StoreRange range, byte[] key)
    {
        if (range.Contains(key))
        {
            throw new ArgumentException(
                $"the batch writes the key {Convert.ToHexString(key)} and also deletes a range that contains it",
                nameof(key));
        }
    }
}
