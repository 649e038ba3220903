using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Makes the conditions on one index, from encoded fields.</summary>
/// <param name="Kind">As in <see cref="StoredIndex"/>.</param>
/// <param name="MayBeNull">A value can have no field, or one with a null in it.</param>
/// <param name="HasNullItems">The fields are tuples that can have a null.</param>
internal sealed record IndexShape(string Name, string Kind, bool HasSeveral, bool MayBeNull, bool HasNullItems)
{
    /// <summary>The store does not know which types can be null, so it assumes that all can once it has the entries.
    /// </summary>
    public static IndexShape Of(StoredIndex index) =>
        new(index.Name, index.Kind, index.HasSeveral, index.HasNulls, index is { HasNulls: true, IsOfTuples: true });

    /// <summary>Every value meets it, so it only gives an order.</summary>
    public FieldCondition Everything() =>
        new(this, FieldRanges.Everything) { Nulls = MayBeNull ? NullUse.Needed : NullUse.None, TakesNoField = true };

    /// <param name="to">Null is the end of the index.</param>
    /// <param name="hasNull">One of the bounds has a null in it.</param>
    public FieldCondition Between(byte[] from, byte[]? to, bool hasNull = false) => new(this, FieldRanges.Of(from, to))
    {
        Nulls = hasNull ? NullUse.Needed : HasNullItems ? NullUse.IfBuilt : NullUse.None,
    };

    public FieldCondition Is(EncodedField field) =>
        Named(FieldRanges.Of(field.Bytes, FieldEncoding.Behind(field.Bytes)), field.HasNull) with
        {
            HasOneField = true,
        };

    /// <exception cref="ArgumentException">They are too many.</exception>
    public FieldCondition IsAnyOf(IEnumerable<EncodedField> fields) =>
        fields.Take(IndexQuery.RangesMax + 1).ToList() is { Count: <= IndexQuery.RangesMax } all
            ? Named(
                FieldRanges.Union(all.Select(field => new FieldRange(field.Bytes, FieldEncoding.Behind(field.Bytes)))),
                all.Exists(field => field.HasNull)) with
            {
                TakesNoField = all.Exists(field => FieldEncoding.NoField.SequenceEqual(field.Bytes)),
            }
            : throw new ArgumentException(
                $"A query can ask the index '{Name}' for up to {IndexQuery.RangesMax} fields.", nameof(fields));

    public FieldCondition IsNull() => Is(EncodedField.None) with { TakesNoField = true };

    /// <summary>The fields that begin with the first items of a tuple, or with the start of a text.</summary>
    public FieldCondition BeginsWith(EncodedField start) =>
        Named(FieldRanges.Of(start.Bytes, KeyRange.EndOf(start.Bytes)), start.HasNull || HasNullItems);

    private FieldCondition Named(FieldRanges fields, bool needsNulls) =>
        new(this, fields) { NamesFields = true, Nulls = needsNulls ? NullUse.Needed : NullUse.None };
}
