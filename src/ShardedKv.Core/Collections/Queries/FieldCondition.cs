namespace ShardedKv.Core.Collections;

/// <summary>Whether a condition reads the entries whose field is or has a null.</summary>
internal enum NullUse
{
    /// <summary>No such entry can match.</summary>
    None,

    /// <summary>A range of tuples. It leaves out those with a null until the index has been rebuilt with them.
    /// </summary>
    IfBuilt,

    Needed,
}

/// <summary>Asks for some fields of an index.</summary>
internal sealed record FieldCondition(IndexShape Index, FieldRanges Fields)
{
    private static readonly FieldRanges OnlyFields = FieldRanges.Union(
        [new([], [.. FieldEncoding.NoField]), new(FieldEncoding.Behind([.. FieldEncoding.NoField]), null)]);

    public NullUse Nulls { get; init; }

    /// <summary>Whether a value without any field meets it, if <see cref="FieldEncoding.NoField"/> is in a range.
    /// </summary>
    public bool TakesNoField { get; init; }

    /// <summary>It names fields or their beginnings, and not the bounds of a range.</summary>
    public bool NamesFields { get; init; }

    /// <summary>Only one field meets it, so each value has one place in it and keeps it.</summary>
    public bool HasOneField { get; init; }

    /// <summary>Whether a value can meet it with several entries.</summary>
    public bool HasRepeats => Index.HasSeveral && !HasOneField;

    public bool IsAlwaysMet => Fields.All is [{ From: [], To: null }] && (TakesNoField || !Index.MayBeNull);

    public bool IsMetBy(EncodedField field) =>
        field.HasNull ? Nulls != NullUse.None && FieldsWithNull().Contains(field.Bytes) : Fields.Contains(field.Bytes);

    /// <summary>The one condition that stands for both, if they ask about the same field.</summary>
    /// <returns>Null for another index, and for two of the several fields that a value can have.</returns>
    public FieldCondition? Join(FieldCondition other)
    {
        if (other.Index.Name != Index.Name)
        {
            return null;
        }

        // One prefix can narrow another.
        var both = Fields.Intersect(other.Fields);
        return Index.HasSeveral && NamesFields && other.NamesFields
            && (both.All.IsEmpty || Fields.All.Length + other.Fields.All.Length > 2)
                ? null
                : new(Index, both)
                {
                    Nulls = Nulls == NullUse.None || other.Nulls == NullUse.None ? NullUse.None
                        : Nulls > other.Nulls ? Nulls
                        : other.Nulls,
                    TakesNoField = TakesNoField && other.TakesNoField,
                    NamesFields = (NamesFields && (other.NamesFields || other.IsAlwaysMet))
                        || (other.NamesFields && IsAlwaysMet) || HasOneField || other.HasOneField,
                    HasOneField = HasOneField || other.HasOneField,
                };
    }

    /// <param name="withNulls">False leaves out the entries that have a null.</param>
    public IndexCondition In(StoredIndex stored, bool withNulls) => new(
        Nulls != NullUse.None && withNulls && stored.HasNulls
            ? [new(stored.Number, Fields), new(stored.NumberOfNulls, FieldsWithNull())]
            : [new(stored.Number, Fields)]);

    private FieldRanges FieldsWithNull() => TakesNoField ? Fields : Fields.Intersect(OnlyFields);
}
