using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Walks the places at which one group's values match a lookup, in the lookup's order.</summary>
/// <remarks>
/// <para>There are three ways to test the other conditions, and no statistics to choose among them. So the cursor
/// spends as much on the next way as it has spent on the present one, and costs a small multiple of the best.</para>
/// <para>It begins by reading the value of each entry in the order, which suits conditions that many values meet.
/// Meanwhile it gathers each condition's IDs from that condition's own index rows. A complete set replaces the reading.
/// And if a set is so small that its values are read sooner than the order is walked, it reads and sorts those.</para>
/// </remarks>
internal sealed class IndexMatches : KeyCursor, IDisposable
{
    /// <summary>A cached value takes about as long to read as so many index rows.</summary>
    private const int RowsPerValue = 32;

    /// <summary>For all sets of IDs together.</summary>
    private const int SetBytesMax = 16 << 20;

    /// <summary>So many bytes of the sorted values are kept, which saves a short list reading them twice.</summary>
    private const int KeptBytesMax = 64 << 10;

    private readonly LookupScope _scope;
    private readonly IndexQuery _query;
    private readonly KeyCursor _order;
    private readonly List<(KeyCursor Rows, IdSet Ids)> _gathering = [];

    /// <summary>The IDs of the conditions that have been gathered, the fewest first.</summary>
    private readonly List<IdSet> _sets = [];

    private readonly IdSet? _uncovered;
    private readonly int _valuesExpected;

    /// <summary>The IDs that the order has had, as long as that tells a value's first entry from its later ones.
    /// </summary>
    private IdSet? _seen;

    private Queue<Sorted>? _sorted;
    private ReadOnlyMemory<byte>? _row;
    private OwnedShard? _shard;
    private int _walked;
    private int _work;

    /// <param name="uncovered">These IDs never match. The caller disposes the set.</param>
    public IndexMatches(IndexSource source, LookupScope scope, IdSet? uncovered, int rowsExpected)
    {
        (Source, _scope, _query, _uncovered) = (source, scope, scope.Lookup.Query, uncovered);
        _order = source.Rows(scope.Start, _query.Order, _query.IsDescending, scope.Lookup.After, rowsExpected);
        _valuesExpected = scope.Lookup.Content == ScanContent.Values ? Math.Min(rowsExpected, scope.Lookup.Limit) : 0;
        TestsNothing = _query is { Others.IsEmpty: true, SkipsRepeats: false } && uncovered is null;
        _seen = _query.SkipsRepeats && scope.Lookup.After is null ? new() : null;
        foreach (var other in _query.Others)
        {
            _gathering.Add((source.Rows(scope.Start, other, descending: false, after: null, RowsPerValue), new()));
        }
    }

    public IndexSource Source { get; }

    /// <summary>Whether every row of a served shard matches.</summary>
    public bool TestsNothing { get; }

    /// <summary>False if <see cref="KeyCursor.Current"/> only says how far the cursor has come.</summary>
    public bool IsMatch { get; private set; }

    /// <summary>The cursor has done its share of one request. From now on it stops at every place.</summary>
    public bool IsExhausted => _work >= _scope.WorkMax;

    /// <summary>The row of the current match's value.</summary>
    public ReadOnlyMemory<byte> Row => _row ??= Read(_shard!, IndexPlace.EncodedIdOf(Current.Span));

    public override bool MoveNext()
    {
        _row = null;
        while (_sorted is null && _order.MoveNext())
        {
            (Current, _shard, _row) = (_order.Current[..^IndexOwner.Bytes], Source.OwnerOf(_order.Current.Span), null);
            (_walked, _work) = (_walked + 1, _work + 1);
            if (_shard is not null && _sets is [var fewest, ..] && IsWorthSorting(fewest))
            {
                _sorted = Sort(fewest);
            }
            else if ((IsMatch = _shard is not null && (TestsNothing || Matches())) || IsExhausted)
            {
                return true;
            }
        }

        if (_sorted is null || !_sorted.TryDequeue(out var next))
        {
            return false;
        }

        (Current, _shard, _row, IsMatch) = (next.Place.Memory, next.Shard, next.Row, true);
        return true;
    }

    /// <summary>At most so many further matches come before this key of an index row. Only if it
    /// <see cref="TestsNothing"/>.</summary>
    public override ReadOnlyMemory<byte> Ahead(int count) => _order.Ahead(count);

    /// <summary>Passes a whole run of matches. Only if it <see cref="TestsNothing"/>.</summary>
    /// <inheritdoc cref="KeyCursor.Pass" path="/returns|/param[@name='bound']"/>
    public int Pass(int countMax, ReadOnlySpan<byte> bound)
    {
        var count = _order.Pass(countMax, bound, Source.Owners);
        (Current, _work) = (_order.Current[..^IndexOwner.Bytes], _work + (count / RowsPerValue));
        return count;
    }

    public void Dispose()
    {
        _gathering.ForEach(static one => one.Ids.Dispose());
        _sets.ForEach(static ids => ids.Dispose());
        _seen?.Dispose();
    }

    /// <summary>The values of a page have to be read in any case.</summary>
    private bool IsWorthSorting(IdSet ids) => ids.Count * RowsPerValue < _scope.WorkMax / 2
        && (ids.Count - _valuesExpected) * RowsPerValue < _walked;

    private bool Matches()
    {
        var id = IndexPlace.EncodedIdOf(Current.Span);
        if (_seen?.Add(id) == false || !IsInSets(id))
        {
            return false;
        }

        var isCertain = _sets.Count == _query.Others.Length && (_seen is not null || !_query.SkipsRepeats);
        if (_seen?.Bytes > SetBytesMax / 2)
        {
            _seen.Dispose();
            _seen = null;
        }

        if (isCertain)
        {
            return true;
        }

        Gather();
        return IsInSets(id) && PlacesOf(id, Row).Contains(Key.Of(Current));
    }

    private bool IsInSets(ReadOnlySpan<byte> id)
    {
        foreach (var ids in _sets)
        {
            if (!ids.Contains(id))
            {
                return false;
            }
        }

        return _uncovered?.Contains(id) != true;
    }

    /// <summary>Reads as many rows of each condition as one value costs.</summary>
    private void Gather()
    {
        for (var place = _gathering.Count - 1; place >= 0; place--)
        {
            var ((rows, ids), left) = (_gathering[place], RowsPerValue);
            for (; left > 0 && rows.MoveNext(); left--)
            {
                if (Source.OwnerOf(rows.Current.Span) is not null)
                {
                    ids.Add(IndexPlace.EncodedIdOf(rows.Current.Span[..^IndexOwner.Bytes]));
                }
            }

            _work += RowsPerValue - left;
            if (left > 0)
            {
                _gathering.RemoveAt(place);
                _sets.Insert(_sets.Count(other => other.Count < ids.Count), ids);
            }
            else if (ids.Bytes > SetBytesMax / 2 / _query.Others.Length)
            {
                _gathering.RemoveAt(place);
                ids.Dispose();
            }
        }
    }

    /// <summary>The matches among these IDs, from the current place on.</summary>
    private Queue<Sorted> Sort(IdSet ids)
    {
        var (found, keptBytes) = (new List<Sorted>(), 0L);
        foreach (var id in ids.All().Where(id => IsInSets(id.Span)))
        {
            var shard = Source.ShardOf(RoutingKey.Of(_scope.ValueKeyOf(id.Span), _scope.Hashing))!;
            var row = Read(shard, id.Span);
            var kept = (keptBytes += row.Length) <= KeptBytesMax ? row : default(ReadOnlyMemory<byte>?);
            foreach (var place in PlacesOf(id.Span, row))
            {
                if (!_query.IsAfter(Key.Of(Current), place))
                {
                    found.Add(new(place, shard, kept));
                }
            }
        }

        // All of them are given out, so that no later request has to read the values again.
        _work = 0;
        return new(_query.IsDescending ? found.OrderByDescending(one => one.Place) : found.OrderBy(one => one.Place));
    }

    private ReadOnlyMemory<byte> Read(OwnedShard shard, ReadOnlySpan<byte> id)
    {
        _work += RowsPerValue;
        return Source.ValueRowOf(shard, _scope.Values, id);
    }

    private List<Key> PlacesOf(ReadOnlySpan<byte> id, ReadOnlyMemory<byte> row)
    {
        var key = _scope.ValueKeyOf(id);
        return _query.PlacesOf(IndexRows.EntriesOf(key, ValueRow.ValueOf(row)), key.AsSpan(^id.Length..));
    }

    private readonly record struct Sorted(Key Place, OwnedShard Shard, ReadOnlyMemory<byte>? Row);
}
