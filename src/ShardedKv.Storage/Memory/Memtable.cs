using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.InteropServices;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Storage.Memory;

/// <summary>The newest writes in memory: every version of every key since the table was begun, in key order.</summary>
/// <remarks>One writer at a time, any number of readers without a lock. A hash index finds a key in one probe or two, so a key that
/// is not here costs next to nothing; a skip list beside it gives the order for scans and for the flush. Entries and versions are
/// never removed: the whole table goes once it is flushed and the last snapshot of it is gone. A table in which a range was deleted
/// takes no more writes in that range (<see cref="DeletesUnder"/>), so within one table a deleted range hides all of its keys. Every read passes all tables
/// before it reaches the file, so what counts most is the time to find nothing. An immutable sorted map takes ten times as long for that.</remarks>
internal sealed class Memtable
{
    /// <summary>With one entry in four a level higher, enough for some sixteen million entries.</summary>
    private const int HeightMax = 12;

    // A key has two to four slots in the index, so that Bytes bounds memory and not only payload.
    private const int IndexBytesPerKey = 4 * sizeof(long);
    private const int RangeOverheadBytes = 136;

    // What the decoded form of a run's row takes, besides its bytes in the log entry.
    private const int RunRowOverheadBytes = 40;

    // Such a value fills pages of its own.
    private const int LargeValueBytesMin = 16 * 1024;
    private const int LargeValuesShare = 8;

    private readonly MemtableArena arena = new();
    private readonly RecentInserts recent = new();
    private readonly MemtableEntry head;
    private readonly LogPosition begunAt;

    // Each has a key's hash in its upper half and the entry's address in its lower, or is 0.
    private long[] slots = new long[64];
    private DeletedRange[] deletedRanges = [];
    private volatile TableRuns runs = TableRuns.None;
    private PublishedPosition published;
    private long largeBytes;

    public Memtable(LogPosition begunAt)
    {
        (this.begunAt, published) = (begunAt, new(begunAt));
        head = MemtableEntry.Create(arena, [], HeightMax);
    }

    /// <summary>Position of the newest batch that readers may see; where the table was begun when it holds none.</summary>
    public LogPosition Applied => Volatile.Read(ref published).Position;

    /// <summary>Memory held, estimated. Written and read by the writer's side only.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that the <see cref="Runs"/> take.</summary>
    public long RunBytes { get; private set; }

    /// <summary>The rows of restores and moving shards, which are not among the entries.</summary>
    public TableRuns Runs => runs;

    /// <summary>No batch yet. A batch without writes counts: its position must become durable too.</summary>
    public bool IsEmpty => Applied == begunAt;

    public int Count { get; private set; }

    public bool HasDeletedRanges => deletedRanges.Length > 0;

    /// <summary>How the batches change the sizes of shards. Only the writer's side reads it before the table is frozen.
    /// </summary>
    public ShardTotals SizeChanges { get; } = new();

    /// <summary>An eighth of the bound is in large values. Small rows are gathered so that they share pages; large ones gain nothing by waiting, and are in the log's memory too
    /// until they are flushed.</summary>
    public bool IsWorthFlushing(long bytesMax) => largeBytes * LargeValuesShare >= bytesMax;

    /// <summary>Adds a batch, then publishes it as a whole. The caller has checked that its index is above <see cref="Applied"/>.</summary>
    public void Add(StoreBatch batch)
    {
        var (sequence, bytesBefore, arenaBefore) = (batch.Applied.Index.Value, Bytes, arena.Bytes);
        if (batch.DeletedRanges.Count > 0)
        {
            Volatile.Write(ref deletedRanges, [.. deletedRanges, .. batch.DeletedRanges.Select(range => new DeletedRange(range, sequence))]);
            Bytes += batch.DeletedRanges.Sum(range => RangeOverheadBytes + range.First.Length + range.End.Length);
        }

        List<(StoreWrite Write, int Hash)>? added = null;
        foreach (var (key, value) in batch.Writes)
        {
            largeBytes += value is { Length: >= LargeValueBytesMin } large ? large.Length : 0;
            var hash = KeyHash.Of(key);
            if (EntryOf(key, hash) is { } entry)
            {
                entry.Push(sequence, value);
            }
            else
            {
                (added ??= []).Add((new StoreWrite(key, value), hash));
            }
        }

        if (added is not null)
        {
            InsertAll(CollectionsMarshal.AsSpan(added), sequence);
        }

        foreach (var (shard, change) in CollectionsMarshal.AsSpan(batch.SizeChanges))
        {
            SizeChanges.Add(shard, change);
        }

        foreach (var run in batch.Runs)
        {
            runs = runs.With(run, sequence);
            var runBytes = run.Bytes + ((long)run.Count * RunRowOverheadBytes);
            (Bytes, RunBytes) = (Bytes + runBytes, RunBytes + runBytes);
        }

        // An entry that writes little, such as a put whose condition fails, still stays in the log until the flush.
        Bytes = Math.Max(Bytes + arena.Bytes - arenaBefore, bytesBefore + batch.EntryBytes);
        Volatile.Write(ref published, new PublishedPosition(batch.Applied));
    }

    /// <summary>The newest version of a key at or below a sequence; null when this table does not decide it.</summary>
    /// <param name="hash"><see cref="KeyHash.Of"/> of the key, computed once for all tables of a snapshot.</param>
    public MemtableVersion? Find(ReadOnlySpan<byte> key, int hash, long sequence)
    {
        foreach (var deleted in Volatile.Read(ref deletedRanges))
        {
            if (deleted.Sequence <= sequence && deleted.Range.Contains(key))
            {
                return MemtableVersion.InDeletedRange;
            }
        }

        return EntryOf(key, hash)?.At(sequence)
            ?? (!runs.IsEmpty && runs.Find(key, sequence) is var (run, place)
                ? MemtableVersion.Create(new MemtableArena(), sequence, run.RowAt(place), older: default)
                : null);
    }

    /// <summary>The entries of a frozen table with their keys' hashes, in no order.</summary>
    public IEnumerable<(MemtableEntry Entry, int Hash)> Hashed() =>
        from slot in slots where slot != 0 select (new MemtableEntry(arena, (uint)slot), (int)(slot >> 32));

    /// <summary>Whether the table has a key, a deleted range or a run in the range.</summary>
    public bool Touches(StoreRange range) => runs.Overlap(range)
        || Array.Exists(deletedRanges, deleted => deleted.Range.Overlaps(range))
        || (Seek(range.First) is { } entry && range.Contains(entry.Key));

    /// <summary>Returns the key up to which the table does not touch a range. It may be below the range.</summary>
    public byte[] UntouchedEnd(byte[] first, byte[] end)
    {
        var range = new StoreRange(first, end);
        byte[]?[] touched =
        [
            end,
            Seek(first)?.Key.ToArray(),
            runs.Nearest(first, end, descending: false, long.MaxValue)?.Range.First,
            .. Volatile.Read(ref deletedRanges).Where(one => one.Range.Overlaps(range)).Select(one => one.Range.First),
        ];
        return touched.OfType<byte[]>().Min(StoreKeyComparer.Instance)!;
    }

    /// <summary>The ranges that are deleted at a sequence: their keys are gone from this table and from all that is older.</summary>
    public StoreRange[] DeletedRangesAt(long sequence)
    {
        var all = Volatile.Read(ref deletedRanges);
        return all.Length == 0 ? [] : [.. all.Where(deleted => deleted.Sequence <= sequence).Select(deleted => deleted.Range)];
    }

    /// <summary>Whether a batch writes into a range that was deleted in this table, and so must go into the next.</summary>
    public bool DeletesUnder(StoreBatch batch)
    {
        if (deletedRanges.Length > 0)
        {
            foreach (var write in batch.Writes)
            {
                if (Array.Exists(deletedRanges, deleted => deleted.Range.Contains(write.Key)))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>The first entry at or after a key, which may hold no version for the reader's sequence; null at the end.</summary>
    public MemtableEntry? Seek(ReadOnlySpan<byte> first) => Predecessor(first).Next();

    /// <summary>The last entry before a key; null when there is none.</summary>
    /// <param name="path">For each level, where the search for a greater key has ended. The search goes up only as far
    /// as it must, so a step back to the next entry takes a few comparisons. Null before the first search.</param>
    public MemtableEntry? SeekBelow(ReadOnlySpan<byte> end, [NotNull] ref uint[]? path)
    {
        var level = path is null ? HeightMax : 0;
        path ??= new uint[HeightMax];
        while (level < HeightMax && path[level] != head.Address
            && new MemtableEntry(arena, path[level]).Key.SequenceCompareTo(end) >= 0)
        {
            level++;
        }

        var start = level == HeightMax ? head : new MemtableEntry(arena, path[level]);
        var entry = Descend(start, Math.Min(level, HeightMax - 1), end, path);
        return entry.Address != head.Address ? entry : null;
    }

    private MemtableEntry Predecessor(ReadOnlySpan<byte> key) => Descend(head, HeightMax - 1, key, default);

    /// <summary>Moves the predecessors of a smaller key on to this one. Only the lowest levels change.</summary>
    private void Advance(Span<uint> predecessors, ReadOnlySpan<byte> key)
    {
        var levels = 0;
        while (levels < HeightMax && new MemtableEntry(arena, predecessors[levels]).Next(levels) is { } next
            && next.Key.SequenceCompareTo(key) < 0)
        {
            levels++;
        }

        if (levels > 0)
        {
            Descend(new MemtableEntry(arena, predecessors[levels - 1]), levels - 1, key, predecessors);
        }
    }

    /// <param name="onLevels">Gets the address of the last entry before the key, for each level that is searched.</param>
    private static MemtableEntry Descend(MemtableEntry entry, int topLevel, ReadOnlySpan<byte> key, Span<uint> onLevels)
    {
        for (var level = topLevel; level >= 0; level--)
        {
            while (entry.Next(level) is { } next && next.Key.SequenceCompareTo(key) < 0)
            {
                entry = next;
            }

            if (level < onLevels.Length)
            {
                onLevels[level] = entry.Address;
            }
        }

        return entry;
    }

    /// <summary>In key order, each search of the skip list goes on from where the one before it ended.</summary>
    private void InsertAll(Span<(StoreWrite Write, int Hash)> writes, long sequence)
    {
        writes.Sort(static (one, other) => one.Write.Key.AsSpan().SequenceCompareTo(other.Write.Key));
        Span<uint> predecessors = stackalloc uint[HeightMax];
        predecessors.Fill(head.Address);
        foreach (var ((key, value), hash) in writes)
        {
            Insert(key, hash, value, sequence, predecessors);
        }
    }

    /// <param name="predecessors">For each level, the last entry that is not above the key which was inserted last.
    /// </param>
    private void Insert(byte[] key, int hash, ReadOnlyMemory<byte>? value, long sequence, Span<uint> predecessors)
    {
        var height = HeightByChance();
        var added = MemtableEntry.Create(arena, key, height);
        added.Push(sequence, value);

        // After that shortcut the levels' predecessors stay as they are. They only have to be below the next key.
        if (!recent.TryLink(added, height, arena))
        {
            Link(added, height, predecessors);
        }

        Index(((long)hash << 32) | added.Address);
        Bytes += IndexBytesPerKey;
        Count++;
    }

    private void Link(MemtableEntry added, int height, Span<uint> predecessors)
    {
        Advance(predecessors, added.Key);

        // From the bottom up, each level published after the entry's own link: a reader that meets the entry can go on from it.
        for (var level = 0; level < height; level++)
        {
            added.InsertAfter(new MemtableEntry(arena, predecessors[level]), level);
            predecessors[level] = added.Address;
        }
    }

    // Heights decide the speed of a search, never its result, so this chance needs no seed.
    private static int HeightByChance() =>
        1 + BitOperations.TrailingZeroCount((uint)Random.Shared.Next() | 1u << (2 * (HeightMax - 1))) / 2;

    private void Index(long added)
    {
        if (Count * 2 >= slots.Length)
        {
            var wider = new long[slots.Length * 2];
            foreach (var slot in slots)
            {
                if (slot != 0)
                {
                    wider[FreePlace(wider, slot)] = slot;
                }
            }

            Volatile.Write(ref slots, wider);
        }

        Volatile.Write(ref slots[FreePlace(slots, added)], added);
    }

    private static int FreePlace(long[] slots, long slot)
    {
        var place = (int)(slot >> 32) & (slots.Length - 1);
        while (slots[place] != 0)
        {
            place = (place + 1) & (slots.Length - 1);
        }

        return place;
    }

    private MemtableEntry? EntryOf(ReadOnlySpan<byte> key, int hash)
    {
        var index = Volatile.Read(ref slots);
        var place = hash & (index.Length - 1);
        while (Volatile.Read(ref index[place]) is var slot and not 0)
        {
            if ((int)(slot >> 32) == hash && new MemtableEntry(arena, (uint)slot) is var entry && key.SequenceEqual(entry.Key))
            {
                return entry;
            }

            place = (place + 1) & (index.Length - 1);
        }

        return null;
    }

    private sealed record DeletedRange(StoreRange Range, long Sequence);

    // A reference is written at once; a position of two words is not.
    private sealed record PublishedPosition(LogPosition Position);
}
