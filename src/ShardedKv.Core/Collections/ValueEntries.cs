using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <summary>The encoded fields that one value has in one index.</summary>
/// <param name="Fields">Those without a null.</param>
/// <param name="Nulls">The others. Null if they were not computed.</param>
internal readonly record struct IndexFields(
    StoredIndex Index, IReadOnlyList<Key> Fields, IReadOnlyList<Key>? Nulls = null)
{
    private static readonly Key[] None = [Key.Of(FieldEncoding.NoField.ToArray())];

    /// <summary>They follow from the other fields, unless a tuple may have a null. Then this is null.</summary>
    public IReadOnlyList<Key>? KnownNulls => Nulls
        ?? (Fields.Count == 0 ? (Index.IsOfTuples ? null : None) : Index is { IsOfTuples: true, HasSeveral: true }
        ? null : []);
}

/// <summary>Turns a value's fields into the entries that a definition asks for, and back.</summary>
internal static class ValueEntries
{
    /// <param name="known">The indexes whose fields are known. The value covers only these.</param>
    public static StoredValue ValueOf(
        this StoredCollection definition, Key id, ReadOnlyMemory<byte> payload, IReadOnlyList<IndexFields> known)
    {
        var global = ImmutableArray.CreateBuilder<Key>();
        List<int> covered = new(2 * known.Count);

        // A value with so many entries has no room for those of its nulls. Lookups then compute them.
        var local = LocalEntriesOf(known, withNulls: true);
        var hasNulls = local.Count <= StoredValue.EntriesMax;
        local = hasNulls ? local : LocalEntriesOf(known, withNulls: false);
        foreach (var one in known)
        {
            covered.Add(one.Index.Number);
            if (one.KnownNulls is { } nulls && (hasNulls || nulls.Count == 0))
            {
                covered.Add(one.Index.NumberOfNulls);
            }

            foreach (var field in definition.IsGlobal(one.Index) ? one.Fields : [])
            {
                global.Add(one.Index.GlobalEntryOf(field.Span, id.Span));
            }
        }

        local.Add(LocalEntryOf(Coverage.Index, Coverage.Of(covered)));
        return new(payload, global.DrainToImmutable(), [.. local], definition.Version);
    }

    public static List<Key> LocalEntriesOf(IReadOnlyList<IndexFields> known, bool withNulls)
    {
        List<Key> local = new(known.Count + 1);
        foreach (var one in known)
        {
            foreach (var field in one.Fields)
            {
                local.Add(LocalEntryOf(one.Index.Number, field.Span));
            }

            foreach (var field in (withNulls ? one.KnownNulls : null) ?? [])
            {
                local.Add(LocalEntryOf(one.Index.NumberOfNulls, field.Span));
            }
        }

        return local;
    }

    /// <summary>All fields that a value names for an index, with and without a null.</summary>
    /// <inheritdoc cref="FieldsIn" path="/returns"/>
    public static IndexFields? KnownIn(
        this StoredValue value, StoredCollection definition, StoredIndex index, Key id) =>
        value.FieldsIn(definition, index, id) is not { } fields ? null
        : !value.Covers(index.NumberOfNulls) ? new(index, fields)
        : new(index, fields, [.. from entry in value.LocalEntries
                                 where StoredValue.NumberOf(entry) == index.NumberOfNulls
                                 select Key.Of(entry.Memory[sizeof(int)..])]);

    /// <summary>The fields without a null that a value names for an index.</summary>
    /// <returns>Null if only the program's function can tell.</returns>
    public static List<Key>? FieldsIn(this StoredValue value, StoredCollection definition, StoredIndex index, Key id)
    {
        var isLocal = value.Covers(index.Number);
        if (!isLocal && value.Version > 0)
        {
            return null;
        }

        List<Key> fields = [];
        foreach (var entry in isLocal ? value.LocalEntries : value.Entries)
        {
            if (StoredValue.NumberOf(entry) == index.Number)
            {
                fields.Add(Key.Of(entry.Memory[sizeof(int)..^(isLocal || index.IsUnique ? 0 : id.Span.Length)]));
            }
        }

        // Without a coverage, a value whose field is null looks like one that a build has not reached.
        return isLocal || fields.Count > 0 || (index.IsComplete && definition.Layout != CollectionLayout.Local)
            ? fields
            : null;
    }

    private static Key LocalEntryOf(int index, ReadOnlySpan<byte> field) =>
        Key.Of((byte[])[(byte)(index >> 24), (byte)(index >> 16), (byte)(index >> 8), (byte)index, .. field]);
}
