using ShardedKv.Core.Collections;

namespace ShardedKv;

/// <summary>The queries that only an index of strings has.</summary>
public static class KvTextQueries
{
    /// <summary>The values whose field begins with this text. An empty one matches every field.</summary>
    public static KvQuery<T> StartsWith<T>(this KvIndex<T, string> index, string prefix)
    {
        var shape = KvIndex<T>.ShapeOf(index);
        ArgumentNullException.ThrowIfNull(prefix);

        // The last byte marks the end of the text.
        return new(shape.BeginsWith(new(FieldEncoding.AsBound(index.Encode(prefix).Bytes[..^1]), HasNull: false)));
    }
}

/// <summary>The queries that only an index of tuples has.</summary>
public static class KvTupleQueries
{
    /// <summary>The values whose tuple begins with exactly these items, in the order of its other items.</summary>
    public static KvQuery<T> HasFirst<T, T1, T2>(this KvIndex<T, (T1, T2)> index, T1 first) =>
        Of(index, ValueTuple.Create(first));

    /// <inheritdoc cref="HasFirst{T, T1, T2}(KvIndex{T, ValueTuple{T1, T2}}, T1)"/>
    public static KvQuery<T> HasFirst<T, T1, T2, T3>(this KvIndex<T, (T1, T2, T3)> index, T1 first) =>
        Of(index, ValueTuple.Create(first));

    /// <inheritdoc cref="HasFirst{T, T1, T2}(KvIndex{T, ValueTuple{T1, T2}}, T1)"/>
    public static KvQuery<T> HasFirst<T, T1, T2, T3>(this KvIndex<T, (T1, T2, T3)> index, T1 first, T2 second) =>
        Of(index, (first, second));

    /// <inheritdoc cref="HasFirst{T, T1, T2}(KvIndex{T, ValueTuple{T1, T2}}, T1)"/>
    public static KvQuery<T> HasFirst<T, T1, T2, T3, T4>(this KvIndex<T, (T1, T2, T3, T4)> index, T1 first) =>
        Of(index, ValueTuple.Create(first));

    /// <inheritdoc cref="HasFirst{T, T1, T2}(KvIndex{T, ValueTuple{T1, T2}}, T1)"/>
    public static KvQuery<T> HasFirst<T, T1, T2, T3, T4>(
        this KvIndex<T, (T1, T2, T3, T4)> index, T1 first, T2 second) => Of(index, (first, second));

    /// <inheritdoc cref="HasFirst{T, T1, T2}(KvIndex{T, ValueTuple{T1, T2}}, T1)"/>
    public static KvQuery<T> HasFirst<T, T1, T2, T3, T4>(
        this KvIndex<T, (T1, T2, T3, T4)> index, T1 first, T2 second, T3 third) => Of(index, (first, second, third));

    private static KvQuery<T> Of<T>(KvIndex<T> index, object items) =>
        new(KvIndex<T>.ShapeOf(index).BeginsWith(index.BoundOf(items)));
}
