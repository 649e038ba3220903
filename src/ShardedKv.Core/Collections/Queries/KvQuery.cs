using ShardedKv.Core.Collections;

namespace ShardedKv;

/// <summary>Conditions on a collection's indexes, and an order. Begin one with a method of an index.</summary>
/// <remarks>It is sorted by its first index, unless you ask for another order. Values with the same field are in the
/// order of their IDs.</remarks>
public sealed class KvQuery<T>
{
    internal KvQuery(FieldCondition condition) => Fields = new([condition]);

    private KvQuery(FieldQuery fields) => Fields = fields;

    internal FieldQuery Fields { get; }

    /// <summary>The same values, with the greatest field first.</summary>
    public KvQuery<T> Descending() => new(Fields.Descending());

    /// <summary>The values that match both queries, which can be of different indexes.</summary>
    /// <remarks>In a <see cref="KvMultiIndex{T, TField}"/>, <c>Is("a").And(Is("b"))</c> finds the values that have both
    /// fields. But a bound narrows the field that the other query asks for, as in
    /// <c>AtLeast(1).And(LessThan(9))</c>.</remarks>
    /// <param name="other">If only this one has been given an order, the result has that order.</param>
    /// <exception cref="ArgumentException">The two have been given orders by different indexes.</exception>
    public KvQuery<T> And(KvQuery<T> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return new(Fields.And(other.Fields));
    }

    /// <summary>The same values, sorted by an index. Those whose field is null come last.</summary>
    public KvQuery<T> OrderBy(KvIndex<T> index) => new(Fields.OrderBy(KvIndex<T>.ShapeOf(index), descending: false));

    /// <summary>The same values, sorted by an index with the greatest field first. Null counts as the greatest.
    /// </summary>
    public KvQuery<T> OrderByDescending(KvIndex<T> index) =>
        new(Fields.OrderBy(KvIndex<T>.ShapeOf(index), descending: true));
}
