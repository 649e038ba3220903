using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;

namespace ShardedKv;

/// <summary>A part of an index, for a collection's <c>FindAsync</c>.</summary>
public sealed class KvQuery<T>
{
    internal KvQuery(KvIndex<T> index, byte[] from, byte[]? to) => (Index, From, To) = (index, from, to);

    internal KvIndex<T> Index { get; }

    /// <summary>The matching places begin here; see <see cref="IndexPlace"/>.</summary>
    internal byte[] From { get; }

    /// <summary>They end before this. Null is the end of the index.</summary>
    internal byte[]? To { get; }

    internal bool IsDescending { get; private init; }

    /// <summary>Whether only one field matches, so that each value has one place in the result and keeps it.</summary>
    internal bool HasOneField { get; init; }

    private bool IsFieldOrPrefix => To.AsSpan().SequenceEqual(FieldEncoding.Behind(From));

    /// <summary>The same values, with the greatest field first.</summary>
    public KvQuery<T> Descending() => new(Index, From, To) { IsDescending = true, HasOneField = HasOneField };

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

        var from = From.AsSpan().SequenceCompareTo(other.From) >= 0 ? From : other.From;
        var to = To is null || (other.To is { } end && end.AsSpan().SequenceCompareTo(To) < 0) ? other.To : To;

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

    internal bool Contains(ReadOnlySpan<byte> fieldOrPlace) =>
        fieldOrPlace.SequenceCompareTo(From) >= 0 && (To is null || fieldOrPlace.SequenceCompareTo(To) < 0);
}
