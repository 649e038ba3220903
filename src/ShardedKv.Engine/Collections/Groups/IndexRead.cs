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

/// <summary>Answers one <see cref="Lookup"/> from the snapshots of one or more groups.</summary>
/// <remarks>The read merges the groups' matches first, and so loads only the values that are on the page.</remarks>
/// <param name="bytesMax">The most bytes of places and values in the reply.</param>
internal sealed class IndexRead(LookupScope scope, int bytesMax, params IndexSource[] sources) : IDisposable
{
    private readonly Lookup _lookup = scope.Lookup;
    private readonly int[] _indexes = IndexesOf(scope.Lookup.Query);
    private readonly List<ScannedRow> _uncovered = [];
    private IdSet? _uncoveredIds;
    private int _bytes;

    /// <summary>Whether the page has ended at <see cref="LookupScope.WorkMax"/>.</summary>
    public bool IsCutShort { get; private set; }

    /// <param name="isCurrent">Whether the read's tier must reflect what other clients have already been told. That
    /// holds for every tier but the eventual and session tiers.</param>
    /// <returns>A page without revision marks, or a refusal.</returns>
    public KvReply Read(bool isCurrent)
    {
        var definition = _lookup.Keys.Definition(0);
        var hash = RoutingKey.Of(definition.Span, scope.Hashing);
        var fits = true;
        foreach (var source in sources)
        {
            if (source.ShardOf(hash) is { } owner && !HasDefinition(definition, owner, source.Snapshot, isCurrent))
            {
                return Rejections.Of(RejectReason.CollectionChanged);
            }

            fits = fits && TryAddUncovered(source);
        }

        // A value that is covered between two steps of a count could be counted in both, or in neither.
        var page = fits ? Page() : null;
        var isRefused = page is null
            || (_uncovered.Count > 0 && _lookup.Content == ScanContent.Count
                && (_lookup.After ?? page.Next) is not null);

        // A transaction that has committed in another shard may have replaced the uncovered values already.
        return LockRefusal(page?.Next, isCurrent)
            ?? (isRefused ? Rejections.Of(RejectReason.CollectionChanged) : (KvReply)page!);
    }

    public void Dispose() => _uncoveredIds?.Dispose();

    /// <summary>The numbers that a value's <see cref="Coverage"/> must have.</summary>
    private static int[] IndexesOf(IndexQuery query) => query is { Others.IsEmpty: true, Order.Parts: [var only] }
        ? only.Index == Coverage.Index ? [] : [only.Index]
        : [.. query.Parts.Select(static part => part.Index).Where(static index => index != Coverage.Index).Distinct()];

    /// <param name="last">The place at which the page ends.</param>
    /// <returns>Null if the read need not wait for any prepared transaction.</returns>
    private KeyLocked? LockRefusal(Key? last, bool isCurrent)
    {
        foreach (var source in isCurrent ? sources : [])
        {
            foreach (var shard in source.WithLocks)
            {
                if (MayChange(shard.Owned, source.Snapshot, last))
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
        return revision == _lookup.Definition || (!isCurrent && revision < _lookup.Definition);
    }

    /// <summary>Adds to the reply the values that one of the lookup's indexes does not cover. It visits each distinct
    /// <see cref="Coverage"/> once. Usually there is only one, and it includes them all.</summary>
    /// <returns>False if the uncovered values would fill half of the reply. The client then has to index them.
    /// </returns>
    private bool TryAddUncovered(IndexSource source)
    {
        var (known, applied) = (source.Coverages, source.Snapshot.Applied.Index);
        if (known.AllHave(_lookup.Keys.Name.Span, _indexes, applied))
        {
            return true;
        }

        List<byte[]> coverages = [];
        for (byte[] from = []; RowsOf(from, null, rowsExpected: 1) is var first && first.MoveNext();)
        {
            var coverage = IndexPlace.FieldOf(first.Current.Span[..^IndexOwner.Bytes]).ToArray();
            coverages.Add(coverage);
            from = FieldEncoding.Behind(coverage);
            for (var rows = Coverage.HasAll(coverage, _indexes) ? null : RowsOf(coverage, from, _lookup.Limit);
                rows?.MoveNext() == true;)
            {
                if (source.OwnerOf(rows.Current.Span) is { } shard
                    && !TryAddUncovered(rows.Current.Span[..^IndexOwner.Bytes], shard, source))
                {
                    return false;
                }
            }
        }

        known.Found(_lookup.Keys.Name.Span, coverages, applied);
        return true;

        KeyCursor RowsOf(byte[] from, byte[]? to, int rowsExpected) => source.Rows(
            scope.Start, IndexQuery.Of(Coverage.Index, from, to).Order, descending: false, after: null, rowsExpected);
    }

    private bool TryAddUncovered(ReadOnlySpan<byte> place, OwnedShard shard, IndexSource source)
    {
        var row = source.ValueRowOf(shard, scope.Values, IndexPlace.EncodedIdOf(place));
        (_uncoveredIds ??= new()).Add(IndexPlace.EncodedIdOf(place));
        _uncovered.Add(new(Key.Of(IndexPlace.IdOf(place)), ValueRow.RevisionOf(row), ValueRow.ValueOf(row)));
        return (_bytes += place.Length + row.Length) <= bytesMax / 2;
    }

    private LookedUp Page()
    {
        var toSkip = _lookup.Content == ScanContent.Count ? long.MaxValue : _lookup.Offset;
        var wanted = (int)Math.Min(toSkip, Scan.LimitMax) + _lookup.Limit;
        var share = (double)wanted / sources.Length;
        var ofEach = Math.Min(wanted, (int)Math.Ceiling(share + Math.Sqrt(share)) + 1);
        var matches = Array.ConvertAll(sources, source => new IndexMatches(source, scope, _uncoveredIds, ofEach));
        try
        {
            return Page(new([.. matches], _lookup.Query.IsDescending), toSkip);
        }
        finally
        {
            Array.ForEach(matches, static cursor => cursor.Dispose());
        }
    }

    private LookedUp Page(MergedKeys<IndexMatches> merged, long toSkip)
    {
        var rows = ImmutableArray.CreateBuilder<ScannedRow>(Math.Min(_lookup.Limit, 32));
        var (skipped, stopAt, passedTo) = (0L, default(Key?), default(Key?));
        while (merged.MoveNext())
        {
            // The next page begins after a place, whatever the shard. Another copy of a shard can have a row at the
            // same place as the served one, so this page must not end between the two.
            var (cursor, place) = (merged.Source, Key.Of(merged.Current));
            if (stopAt is { } last && last != place)
            {
                IsCutShort = true;
                return Ended(last);
            }

            // Nor may it end before the other groups have caught up with one that has passed a run.
            stopAt = cursor.IsExhausted && _lookup.Query.IsBetween(passedTo ?? place, null, place) ? place : stopAt;
            if (cursor.IsMatch && skipped < toSkip)
            {
                skipped++;
                if (stopAt is null && cursor is { TestsNothing: true, IsExhausted: false }
                    && PassRun(merged, toSkip - skipped) is > 0 and var count)
                {
                    skipped += count;
                    passedTo = _lookup.Query.IsBetween(Key.Of(cursor.Current), passedTo, null) ? Key.Of(cursor.Current)
                        : passedTo;
                }
            }
            else if (cursor.IsMatch)
            {
                // A place would keep a cached block or a part of a memtable alive.
                var row = new ScannedRow(Key.Of(place.Span.ToArray()), default, default);
                row = _lookup.Content == ScanContent.Keys ? row
                    : row with { Revision = ValueRow.RevisionOf(cursor.Row), Value = ValueRow.ValueOf(cursor.Row) };
                var fits = (_bytes += place.Span.Length + row.Value.Length) <= bytesMax;
                if (fits || rows.Count == 0)
                {
                    rows.Add(fits ? row : row with { Value = default });
                }

                if (!fits || rows.Count == _lookup.Limit)
                {
                    return Ended(rows[^1].Key);
                }
            }
        }

        return Ended(null);

        LookedUp Ended(Key? next) => new(rows.DrainToImmutable(), skipped, next) { Uncovered = [.. _uncovered] };
    }

    /// <summary>Lets the cursor that is first pass a run of matches. They are certain to be among those that are to be
    /// skipped if they are at most its share of those, and no other cursor has more than its share before them.
    /// </summary>
    private int PassRun(MergedKeys<IndexMatches> merged, long toSkip)
    {
        var share = (int)Math.Min(toSkip / merged.Left.Length, int.MaxValue) - 1;
        ReadOnlySpan<byte> bound = default;
        foreach (var other in share <= 0 || _lookup.Content == ScanContent.Count ? [] : merged.Left)
        {
            if (other != merged.Source && other.Ahead(share).Span is var ahead
                && (bound.IsEmpty || (ahead.SequenceCompareTo(bound) > 0) == _lookup.Query.IsDescending))
            {
                bound = ahead;
            }
        }

        return share <= 0 ? 0 : merged.Source.Pass(share, bound);
    }

    /// <summary>Whether a prepared transaction would change the reply. It may have committed in another shard.
    /// </summary>
    private bool MayChange(OwnedShard shard, IStoreSnapshot snapshot, Key? last)
    {
        foreach (var (_, (key, before, after)) in LockedKeys.WritesIn(shard, scope.Values, snapshot))
        {
            // A count does not change with a value that matches before and after.
            var stored = MatchesOf(key.Span, before.GetValueOrDefault(), last);
            var unchanged = _lookup.Content == ScanContent.Count ? stored ?? 0 : 0;
            if (stored != unchanged || MatchesOf(key.Span, after.GetValueOrDefault(), last) != unchanged)
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>How often a value matches up to a place; null if it is uncovered.</returns>
    private int? MatchesOf(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, Key? last) =>
        StoredValue.WithLocalEntries(key, value) is not { } stored ? 0
        : !Array.TrueForAll(_indexes, stored.Covers) ? null
        : _lookup.Query.PlacesOf(IndexRows.EntriesOf(key, value), key[scope.Values.Span.Length..])
            .Count(place => _lookup.Query.IsBetween(place, _lookup.After, last));
}
