using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Collections;

/// <summary>Answers a <see cref="LookupRange"/> for some shards of a group, from one snapshot.</summary>
internal sealed class IndexRead(ScanShard request, LookupRange lookup, ListedShard[] shards, IStoreSnapshot snapshot)
{
    /// <summary>So many rows of other shards are passed over for one reply.</summary>
    private const int PassedMax = 20_000;

    private readonly byte[] _start = IndexRows.StartOf(lookup.Keys.Name.Span);
    private readonly Key _values = lookup.Keys.Value([]);
    private readonly int[] _numbers = Array.ConvertAll(shards, static shard => shard.Owned.Shard.Value);
    private readonly Scan _scan = request.Scan;
    private readonly ImmutableArray<ScannedRow>.Builder _rows =
        ImmutableArray.CreateBuilder<ScannedRow>(Math.Min(request.Scan.Limit, 16));

    private int _bytes;

    /// <param name="isCurrent">Whether the read's tier must show what others have been told already.</param>
    /// <returns>A page, or the reason why there is none.</returns>
    public KvReply Read(KeyHashing hashing, bool isCurrent, KnownCoverages known)
    {
        if (!HasDefinition(hashing, isCurrent) || (lookup.Index != Coverage.Index && !TryAddUncovered(known)))
        {
            return Rejections.Of(RejectReason.CollectionChanged);
        }

        var page = Page();
        var locked = isCurrent ? Array.Find(shards, shard => shard.HasLocks && MayChange(shard.Owned, page)) : null;

        // The revisions of all shards would cost as much as several values, and few callers at this tier need them.
        return locked is not null ? LockedKeys.Refusal(locked.Owned, snapshot)
            : _scan.Tier is ReadTier.LinearizableTier ? page
            : ShardScan.Marked(request, shards, page);
    }

    /// <summary>Only the shard that has the definition can tell. A replica that lags need not know of it yet.</summary>
    private bool HasDefinition(KeyHashing hashing, bool isCurrent)
    {
        var key = lookup.Keys.Definition(0);
        var hash = RoutingKey.Of(key.Span, hashing);
        if (Array.Find(shards, shard => shard.Owned.Range.Contains(hash)) is not { } owner)
        {
            return true;
        }

        var stored = StoreKeys.Value(owner.Owned.ValuePrefix, key.Span);
        var revision = IListsRows.TryGetPopular(snapshot, stored, out var row) ? ValueRow.RevisionOf(row) : default;
        return revision == lookup.Definition || (!isCurrent && revision < lookup.Definition);
    }

    /// <summary>Visits each different coverage once. There is usually one, and it has the index.</summary>
    /// <returns>False if the uncovered values would fill half of the reply. The client then has to index them.
    /// </returns>
    private bool TryAddUncovered(KnownCoverages known)
    {
        if (known.AllHave(lookup.Keys.Name.Span, lookup.Index, snapshot.Applied.Index))
        {
            return true;
        }

        List<byte[]> coverages = [];
        byte[] first = [.. _start, .. IndexPlace.StartOfIndex(Coverage.Index)];
        var (end, coverageAt) = (StoreKeys.EndOf(first), first.Length);
        while (Keys(first, end, descending: false, rowsExpected: 1).FirstOrDefault() is { IsEmpty: false } found)
        {
            var coverage = IndexPlace.FieldOf(found.Span[coverageAt..^IndexOwner.Bytes]);
            byte[] behind = [.. found.Span[..(coverageAt + coverage.Length)], 1];
            foreach (var key in Coverage.Has(coverage, lookup.Index) ? [] : Keys(first, behind, false, _scan.Limit))
            {
                if (OwnerOf(key.Span) is { } shard
                    && (_scan.Content != ScanContent.Values || !TryAdd(RowOf(key, shard), request.BytesMax / 2)))
                {
                    return false;
                }
            }

            coverages.Add(coverage.ToArray());
            first = behind;
        }

        known.Found(lookup.Keys.Name.Span, coverages, snapshot.Applied.Index);
        return true;
    }

    private Scanned Page()
    {
        var (first, end) = Bounds();
        var (count, passed) = (0, 0);
        var isCount = _scan.Content == ScanContent.Count;
        foreach (var key in Keys(first, end, _scan.Descending, isCount ? ShardScan.CountMax : _scan.Limit))
        {
            if (OwnerOf(key.Span) is not { } shard)
            {
                // The reply ends at a place, so it must not end before a served shard's row of the same place.
                if (++passed >= PassedMax && !IsBeforeServedRow(key.Span))
                {
                    return Ended(LookupKeyOf(key.Span));
                }
            }
            else if (!isCount && RowOf(key, shard) is var row && !TryAdd(row, request.BytesMax))
            {
                if (count == 0)
                {
                    _rows.Add(row with { Value = default });
                }

                return Ended(_rows[^1].Key);
            }
            else if (++count == (isCount ? ShardScan.CountMax : _scan.Limit))
            {
                return Ended(LookupKeyOf(key.Span));
            }
        }

        return Ended(null);

        Scanned Ended(Key? next) => new(_rows.ToImmutable(), isCount ? count : _rows.Count, next);
    }

    private bool IsBeforeServedRow(ReadOnlySpan<byte> key) =>
        _numbers.Contains(IndexOwner.OfRow(key).Shard.Value)
        && Keys(key[..^IndexOwner.Bytes].ToArray(), [.. key[..^IndexOwner.Bytes], 0xFF], false, rowsExpected: 2)
            .Any(other => OwnerOf(other.Span) is not null);

    private bool TryAdd(ScannedRow row, int bytesMax)
    {
        if ((_bytes += row.Key.Span.Length + row.Value.Length) > bytesMax)
        {
            return false;
        }

        _rows.Add(row);
        return true;
    }

    private ScannedRow RowOf(ReadOnlyMemory<byte> key, OwnedShard shard)
    {
        var id = IndexPlace.EncodedIdOf(key.Span[..^IndexOwner.Bytes]);
        Span<byte> stored = stackalloc byte[shard.ValuePrefix.Length + _values.Span.Length + id.Length];
        shard.ValuePrefix.CopyTo(stored);
        _values.Span.CopyTo(stored[shard.ValuePrefix.Length..]);
        IndexPlace.DecodeId(id, stored[^id.Length..]);
        Invariant.Holds(
            IListsRows.TryGetPopular(snapshot, stored, out var row), "an index row of a served shard has its value");
        var value = _scan.Content == ScanContent.Values ? ValueRow.ValueOf(row) : default;
        return new ScannedRow(LookupKeyOf(key.Span), ValueRow.RevisionOf(row), value);
    }

    /// <summary>Whether a prepared transaction would change the page. It may have committed in another shard.</summary>
    private bool MayChange(OwnedShard shard, Scanned page)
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
            var isBeyond = _scan.Descending ? place >= _scan.After || place < page.Next
                : place <= _scan.After || place > page.Next;
            if (_scan.Range.Contains(place) && !isBeyond)
            {
                return true;
            }
        }

        return lookup.Index != Coverage.Index && !stored.Covers(lookup.Index);
    }

    /// <returns>Null if the row is of another shard than those asked for, or of another copy of one.</returns>
    private OwnedShard? OwnerOf(ReadOnlySpan<byte> key)
    {
        var owner = IndexOwner.OfRow(key);
        var place = _numbers.AsSpan().IndexOf(owner.Shard.Value);
        return place >= 0 && shards[place].Owned.IndexOwner == owner ? shards[place].Owned : null;
    }

    private (byte[] First, byte[] End) Bounds()
    {
        var (first, end) = (RowKeyOf(_scan.Range.From!.Value), RowKeyOf(_scan.Range.To!.Value));
        return _scan.After is not { } after ? (first, end)
            : _scan.Descending ? (first, after < _scan.Range.To ? RowKeyOf(after) : end)
            : (after >= _scan.Range.From ? [.. RowKeyOf(after), 0xFF] : first, end);
    }

    private IEnumerable<ReadOnlyMemory<byte>> Keys(byte[] first, byte[] end, bool descending, int rowsExpected) =>
        first.AsSpan().SequenceCompareTo(end) >= 0
            ? []
            : IListsRows.List(snapshot, new(first, end), descending, int.MaxValue, rowsExpected).Select(row => row.Key);

    private byte[] RowKeyOf(Key key) => [.. _start, .. key.Span[lookup.Start.Span.Length..]];

    private Key LookupKeyOf(ReadOnlySpan<byte> key) =>
        Key.Of((byte[])[.. lookup.Start.Span, .. key[_start.Length..^IndexOwner.Bytes]]);
}
