using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Collections;

/// <summary>Answers one <see cref="LookupRange"/> from the snapshots of one or more groups.</summary>
/// <remarks>The read merges the groups' index rows first, and so loads only the values that are on the page.</remarks>
/// <param name="bytesMax">As <see cref="ScanShard.BytesMax"/>.</param>
internal sealed class IndexRead(Scan scan, LookupRange lookup, int bytesMax, params IndexSource[] sources)
{
    /// <summary>A reply ends after it has skipped about this many index rows of shards that the lookup does not
    /// read.</summary>
    private const int SkippedRowsMax = 20_000;

    private readonly byte[] _start = IndexRows.StartOf(lookup.Keys.Name.Span);
    private readonly Key _values = lookup.Keys.Value([]);
    private readonly ImmutableArray<ScannedRow>.Builder _rows =
        ImmutableArray.CreateBuilder<ScannedRow>(Math.Min(scan.Limit, 32));

    private int _bytes;

    /// <param name="isCurrent">Whether the read's tier must reflect what other clients have already been told. That
    /// holds for every tier but the eventual and session tiers.</param>
    /// <returns>A page without revision marks, or a refusal.</returns>
    public KvReply Read(KeyHashing hashing, bool isCurrent)
    {
        var definition = lookup.Keys.Definition(0);
        var hash = RoutingKey.Of(definition.Span, hashing);
        foreach (var source in sources)
        {
            if (source.ShardOf(hash) is { } owner && !HasDefinition(definition, owner, source.Snapshot, isCurrent))
            {
                return Rejections.Of(RejectReason.CollectionChanged);
            }

            if (lookup.Index != Coverage.Index && !TryAddUncovered(source))
            {
                // A transaction that has committed in another shard may have replaced those values already.
                return LockRefusal(new([], 0, null), isCurrent)
                    ?? (KvReply)Rejections.Of(RejectReason.CollectionChanged);
            }
        }

        var page = Page();
        return LockRefusal(page, isCurrent) ?? (KvReply)page;
    }

    /// <returns>Null if the read need not wait for any prepared transaction.</returns>
    private KeyLocked? LockRefusal(Scanned page, bool isCurrent)
    {
        foreach (var source in isCurrent ? sources : [])
        {
            foreach (var shard in source.WithLocks)
            {
                if (MayChange(shard.Owned, source.Snapshot, page))
                {
                    return LockedKeys.Refusal(shard.Owned, source.Snapshot);
                }
            }
        }

        return null;
    }

    /// <summary>Whether the collection's definition is the one that the lookup names. Only the shard that stores the
    /// definition can tell. A lagging replica may have an older one, unless the read must be current.</summary>
    private bool HasDefinition(Key key, OwnedShard owner, IStoreSnapshot snapshot, bool isCurrent)
    {
        var stored = StoreKeys.Value(owner.ValuePrefix, key.Span);
        var revision = IListsRows.TryGetPopular(snapshot, stored, out var row) ? ValueRow.RevisionOf(row) : default;
        return revision == lookup.Definition || (!isCurrent && revision < lookup.Definition);
    }

    /// <summary>Adds to the reply the values that have not been indexed for the lookup's index. It visits each distinct
    /// <see cref="Coverage"/> once. Usually there is only one, and it includes the index.</summary>
    /// <returns>False if the uncovered values would fill half of the reply. The client then has to index them.
    /// </returns>
    private bool TryAddUncovered(IndexSource source)
    {
        var (known, applied) = (source.Coverages, source.Snapshot.Applied.Index);
        if (known.AllHave(lookup.Keys.Name.Span, lookup.Index, applied))
        {
            return true;
        }

        List<byte[]> coverages = [];
        byte[] first = [.. _start, .. IndexPlace.StartOfIndex(Coverage.Index)];
        var (end, coverageAt) = (StoreKeys.EndOf(first), first.Length);
        while (source.Rows(first, end, rowsExpected: 1).FirstOrDefault().Key is { IsEmpty: false } found)
        {
            var coverage = IndexPlace.FieldOf(found.Span[coverageAt..^IndexOwner.Bytes]);
            byte[] behind = [.. found.Span[..(coverageAt + coverage.Length)], 1];
            foreach (var (key, _) in Coverage.Has(coverage, lookup.Index) ? [] : source.Rows(first, behind, scan.Limit))
            {
                if (source.OwnerOf(key.Span) is { } shard
                    && (scan.Content != ScanContent.Values || !TryAdd(RowOf(key, shard, source), bytesMax / 2)))
                {
                    return false;
                }
            }

            coverages.Add(coverage.ToArray());
            first = behind;
        }

        known.Found(lookup.Keys.Name.Span, coverages, applied);
        return true;
    }

    private Scanned Page()
    {
        var (first, end) = Bounds();
        var (count, passed) = (0, 0);
        var isCount = scan.Content == ScanContent.Count;
        var countMax = isCount ? ShardScan.CountMax : scan.Limit;
        foreach (var (source, key) in IndexSource.Merged(sources, first, end, countMax, scan.Descending))
        {
            if (source.OwnerOf(key.Span) is not { } shard)
            {
                // The next page begins after an index position, whatever the shard. So this page must not end while a
                // served shard's row at the same position is still to come.
                if (++passed >= SkippedRowsMax && !IsBeforeServedRow(key))
                {
                    return Ended(LookupKeyOf(key.Span));
                }
            }
            else if (!isCount && RowOf(key, shard, source) is var row && !TryAdd(row, bytesMax))
            {
                if (count == 0)
                {
                    _rows.Add(row with { Value = default });
                }

                return Ended(_rows[^1].Key);
            }
            else if (++count == countMax)
            {
                return Ended(LookupKeyOf(key.Span));
            }
        }

        return Ended(null);

        Scanned Ended(Key? next) => new(_rows.ToImmutable(), isCount ? count : _rows.Count, next);
    }

    private bool IsBeforeServedRow(ReadOnlyMemory<byte> key) =>
        Array.Find(sources, source => source.Has(IndexOwner.OfRow(key.Span).Shard)) is { } serving
        && key[..^IndexOwner.Bytes].ToArray() is var place
        && serving.Rows(place, [.. place, 0xFF], rowsExpected: 2).Any(row => serving.OwnerOf(row.Key.Span) is not null);

    private bool TryAdd(ScannedRow row, int pageBytesMax)
    {
        if ((_bytes += row.Key.Span.Length + row.Value.Length) > pageBytesMax)
        {
            return false;
        }

        _rows.Add(row);
        return true;
    }

    private ScannedRow RowOf(ReadOnlyMemory<byte> key, OwnedShard shard, IndexSource source)
    {
        var id = IndexPlace.EncodedIdOf(key.Span[..^IndexOwner.Bytes]);
        Span<byte> stored = stackalloc byte[shard.ValuePrefix.Length + _values.Span.Length + id.Length];
        shard.ValuePrefix.CopyTo(stored);
        _values.Span.CopyTo(stored[shard.ValuePrefix.Length..]);
        IndexPlace.DecodeId(id, stored[^id.Length..]);
        Invariant.Holds(
            IListsRows.TryGetPopular(source.Snapshot, stored, out var row),
            "an index row of a served shard has its value");
        var value = scan.Content == ScanContent.Values ? ValueRow.ValueOf(row) : default;
        return new ScannedRow(LookupKeyOf(key.Span), ValueRow.RevisionOf(row), value);
    }

    /// <summary>Whether a prepared transaction would change the page. It may have committed in another shard.</summary>
    private bool MayChange(OwnedShard shard, IStoreSnapshot snapshot, Scanned page)
    {
        var values = StoreKeys.Value(shard.LockPrefix, _values.Span);
        foreach (var (locked, holder) in snapshot.Scan(values, StoreKeys.EndOf(values)))
        {
            var key = StoreKeys.KeyOf(locked);
            var writes = LockedKeys.PartOf(shard, holder, snapshot).View.Operations
                .Where(operation => operation.Type.Access != Access.Read)
                .Where(operation => operation.Key.Span.SequenceEqual(key.Span))
                .Select(operation => operation.Value).ToList();
            if (writes.Count > 0 && snapshot.TryGet(StoreKeys.Value(shard.ValuePrefix, key.Span), out var row))
            {
                writes.Add(ValueRow.ValueOf(row));
            }

            if (writes.Exists(value => BelongsIn(page, key.Span, value)))
            {
                return true;
            }
        }

        return false;
    }

    private bool BelongsIn(Scanned page, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        if (StoredValue.WithLocalEntries(key, value) is not { } stored
            || !CollectionKeys.IsValue(key, out _, out var id))
        {
            return false;
        }

        foreach (var entry in IndexRows.EntriesOf(key, value))
        {
            var place = Key.Of((byte[])[.. lookup.Start.Span, .. IndexPlace.Of(entry.Span, id).Span]);
            var isBeyond = scan.Descending ? place >= scan.After || place < page.Next
                : place <= scan.After || place > page.Next;
            if (scan.Range.Contains(place) && !isBeyond)
            {
                return true;
            }
        }

        return lookup.Index != Coverage.Index && !stored.Covers(lookup.Index);
    }

    private (byte[] First, byte[] End) Bounds()
    {
        var (first, end) = (RowKeyOf(scan.Range.From!.Value), RowKeyOf(scan.Range.To!.Value));
        return scan.After is not { } after ? (first, end)
            : scan.Descending ? (first, after < scan.Range.To ? RowKeyOf(after) : end)
            : (after >= scan.Range.From ? [.. RowKeyOf(after), 0xFF] : first, end);
    }

    private byte[] RowKeyOf(Key key) => [.. _start, .. key.Span[lookup.Start.Span.Length..]];

    private Key LookupKeyOf(ReadOnlySpan<byte> key) =>
        Key.Of((byte[])[.. lookup.Start.Span, .. key[_start.Length..^IndexOwner.Bytes]]);
}
