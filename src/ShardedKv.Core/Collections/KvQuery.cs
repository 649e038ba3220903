using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;

namespace ShardedKv;

/// <summary>A part of an index, for a collection's <c>FindAsync</c>.</summary>
public sealed class KvQuery<T>
{
    private readonly byte[] _from;
    private readonly byte[]? _to;

    /// <param name="from">The entries begin here, if their index's number is left out.</param>
    /// <param name="to">They end before this. Null is the end of the index.</param>
    internal KvQuery(KvIndex<T> index, byte[] from, byte[]? to) => (Index, _from, _to) = (index, from, to);

    internal KvIndex<T> Index { get; }

    internal bool IsDescending { get; private init; }

    /// <summary>Whether only one field matches, so that each value has one place in the result and keeps it.</summary>
    internal bool HasOneField { get; init; }

    private bool IsFieldOrPrefix => _to.AsSpan().SequenceEqual(FieldEncoding.Behind(_from));

    /// <summary>The same values, with the greatest field first.</summary>
    public KvQuery<T> Descending() => new(Index, _from, _to) { IsDescending = true, HasOneField = HasOneField };

    /// <summary>The values with a field that matches both queries, as in <c>AtLeast(1).And(LessThan(9))</c>.</summary>
    /// <param name="other">A query of the same index. If one of the two is descending, so is the result.</param>
    /// <exception cref="ArgumentException">The other query has another index. Or the two ask a
    /// <see cref="KvMultiIndex{T, TField}"/> for different fields or prefixes, which no one field has.</exception>
    public KvQuery<T> And(KvQuery<T> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (other.Index.Name != Index.Name)
        {
            throw new ArgumentException(
                $"A query has one index, but these have '{Index.Name}' and '{other.Index.Name}'. Add an index on a "
                + "tuple of both fields, or filter the results.",
                nameof(other));
        }

        var from = _from.AsSpan().SequenceCompareTo(other._from) >= 0 ? _from : other._from;
        var to = _to is null || (other._to is { } end && end.AsSpan().SequenceCompareTo(_to) < 0) ? other._to : _to;

        // This looks like a query for the values that have both tags, but it would silently find nothing.
        if (Index.HasSeveral && IsFieldOrPrefix && other.IsFieldOrPrefix && from.AsSpan().SequenceCompareTo(to) >= 0)
        {
            throw new ArgumentException(
                $"One field must match both queries of '{Index.Name}'. To find the values that have two fields, ask "
                + "for one of them, and filter the results.",
                nameof(other));
        }

        return new(Index, from, to)
        {
            IsDescending = IsDescending || other.IsDescending,
            HasOneField = HasOneField || other.HasOneField,
        };
    }

    internal KeyRange RangeIn(CollectionKeys keys, StoredIndex stored)
    {
        var number = FieldEncoding.OfIndexNumber(stored.Number);
        return new(
            keys.Entry([.. number, .. _from]),
            _to is null ? KeyRange.Prefix(keys.Entry(number)).To : keys.Entry([.. number, .. _to]));
    }
}
