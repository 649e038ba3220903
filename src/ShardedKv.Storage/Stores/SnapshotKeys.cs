using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>Walks the keys of the memtables and of the cached blocks side by side, and copies none of them.</summary>
/// <remarks>Unlike <see cref="SnapshotMerge"/>, it cannot pass deleted ranges or sorted runs.</remarks>
internal sealed class SnapshotKeys : KeyCursor
{
    private const int KeysPerReadMax = 255;

    /// <summary>Deletions that are spread between the keys cost too little to be worth a flush.</summary>
    private const int DeletionsInRowMin = 32;

    private readonly StoreState state;
    private readonly long sequence;
    private readonly StoreRange all;
    private readonly StoreRange range;
    private readonly int direction;
    private readonly Action<int> skipped;
    private readonly Head[] heads;
    private int headsLeft;
    private int keysExpected;

    /// <summary>The part of the range for which no block has been read; null if there is none.</summary>
    private StoreRange? unread;

    private SortedKeys? block;
    private int place;
    private int stop;

    /// <param name="all">The keys of the prefix.</param>
    /// <param name="skipped">Told of many deletions in a row.</param>
    public SnapshotKeys(StoreState state, long sequence, StoreRange all, KeyListing listing, Action<int> skipped)
    {
        (this.state, this.sequence, this.all, this.skipped) = (state, sequence, all, skipped);
        (range, unread, direction) = (listing.Range, listing.Range, listing.IsDescending ? -1 : 1);
        keysExpected = Math.Min(listing.KeysExpected, KeysPerReadMax);
        heads = new Head[headsLeft = state.Tables.Length];
        for (var table = 0; table < heads.Length; table++)
        {
            ref var head = ref heads[table];
            head.Table = state.Tables[table];
            Settle(ref head, direction < 0 ? head.Table.SeekBelow(range.End, ref head.Path)
                : head.Table.Seek(range.First));
        }
    }

    public static bool CanList(StoreState state, long sequence, StoreRange all) =>
        SnapshotMerge.HiddenRanges(state, sequence)[^1].AtOrAfter(all.First)?.Overlaps(all) != true
        && !Array.Exists(state.Tables, table => table.Runs.Overlap(all));

    public override bool MoveNext()
    {
        for (var deletions = 0; ; deletions++)
        {
            var hasDurable = place != stop || ReadBlock();
            var (next, newest) = (hasDurable ? block![place] : default, -1);
            var takesDurable = hasDurable;

            // Of equal keys, that of the newest table decides, and it comes last here.
            for (var table = headsLeft > 0 ? heads.Length - 1 : -1; table >= 0; table--)
            {
                if (heads[table].Entry is not null
                    && (takesDurable || newest >= 0 ? direction * heads[table].Key.Span.SequenceCompareTo(next.Span)
                        : -1)
                    is <= 0 and var order)
                {
                    (next, newest, takesDurable) = (heads[table].Key, table, takesDurable && order == 0);
                }
            }

            place += takesDurable ? direction : 0;
            if (newest < 0 || TakeFromTables(newest, next.Span))
            {
                if (deletions >= DeletionsInRowMin)
                {
                    skipped(deletions);
                }

                Current = next;
                return takesDurable || newest >= 0;
            }
        }
    }

    public override ReadOnlyMemory<byte> Ahead(int count) =>
        DurableAhead(count, default) is > 0 and var ahead ? block![place + (direction * (ahead - 1))] : Current;

    public override int Pass(int countMax, ReadOnlySpan<byte> bound, KeyEndings endings)
    {
        if (DurableAhead(countMax, bound) is not (> 0 and var count) || !block!.AllHave(endings))
        {
            return 0;
        }

        place += direction * count;
        Current = block[place - direction];
        return count;
    }

    /// <summary>Counts the next keys of the block that come before a bound, and before all entries of the tables.
    /// </summary>
    private int DurableAhead(int countMax, ReadOnlySpan<byte> bound)
    {
        var count = Before(bound, Math.Min(countMax, direction * (stop - place)));
        foreach (ref readonly var head in heads.AsSpan())
        {
            count = head.Entry is null ? count : Before(head.Key.Span, count);
        }

        return count;
    }

    private int Before(ReadOnlySpan<byte> key, int count)
    {
        if (count == 0 || key.IsEmpty
            || direction * block![place + (direction * (count - 1))].Span.SequenceCompareTo(key) < 0)
        {
            return count;
        }

        if (direction > 0)
        {
            return block.CountBelow(key, place, place + count) - place;
        }

        var below = block.CountBelow(key, place + 1 - count, place + 1);
        return place + 1 - below - (below <= place && key.SequenceEqual(block[below].Span) ? 1 : 0);
    }

    /// <returns>False if the key is deleted.</returns>
    private bool TakeFromTables(int newest, ReadOnlySpan<byte> key)
    {
        var isThere = !heads[newest].IsDeletion;
        for (var table = newest; table < heads.Length; table++)
        {
            ref var head = ref heads[table];
            if (head.Entry is { } entry && (table == newest || head.Key.Span.SequenceEqual(key)))
            {
                Settle(ref head, Following(ref head, entry));
            }
        }

        return isThere;
    }

    private MemtableEntry? Following(ref Head head, MemtableEntry entry) =>
        direction < 0 ? head.Table.SeekBelow(entry.Key, ref head.Path) : entry.Next();

    /// <summary>Moves a table's head to the first entry from this one on that the snapshot sees.</summary>
    private void Settle(ref Head head, MemtableEntry? next)
    {
        for (; next is { } entry && range.Contains(entry.Key); next = Following(ref head, entry))
        {
            if (entry.At(sequence) is { } version)
            {
                (head.Entry, head.Key, head.IsDeletion) =
                    (entry, entry.KeyMemory[all.First.Length..], version.Length is null);
                return;
            }
        }

        head.Entry = null;
        headsLeft--;
    }

    /// <returns>False if the range has no more durable keys.</returns>
    private bool ReadBlock()
    {
        while (unread is { } rest && place == stop)
        {
            block = state.Cache.KeysOf(state.View, all, rest, direction < 0, keysExpected);
            var (low, high) = (block.CountBelow(rest.First), block.CountBelow(rest.End));
            (place, stop) = direction < 0 ? (high - 1, low - 1) : (low, high);
            rest = direction < 0 ? rest with { End = block.Range.First } : rest with { First = block.Range.End };
            unread = rest.First.AsSpan().SequenceCompareTo(rest.End) < 0 ? rest : null;
            keysExpected = Math.Min(2 * keysExpected, KeysPerReadMax);
        }

        return place != stop;
    }

    /// <summary>The next entry of one memtable. <see cref="Entry"/> is null when it has no more.</summary>
    private struct Head
    {
        public Memtable Table;
        public uint[]? Path;
        public MemtableEntry? Entry;
        public ReadOnlyMemory<byte> Key;
        public bool IsDeletion;
    }
}
