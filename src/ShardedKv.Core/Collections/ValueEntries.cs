using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <summary>The encoded fields that one value has in one index.</summary>
internal readonly record struct IndexFields(StoredIndex Index, IReadOnlyList<Key> Fields);

/// <summary>Turns a value's fields into the entries that a definition asks for, and back.</summary>
internal static class ValueEntries
{
    /// <param name="known">The indexes whose fields are known. The value covers only these.</param>
    public static StoredValue ValueOf(
        this StoredCollection definition, Key id, ReadOnlyMemory<byte> payload, IReadOnlyList<IndexFields> known)
    {
        var (global, local) = (ImmutableArray.CreateBuilder<Key>(), ImmutableArray.CreateBuilder<Key>());
        foreach (var (index, fields) in known)
        {
            foreach (var field in fields)
            {
                if (definition.IsGlobal(index))
                {
                    global.Add(index.GlobalEntryOf(field.Span, id.Span));
                }

                local.Add(LocalEntryOf(index.Number, field.Span));
            }
        }

        local.Add(LocalEntryOf(Coverage.Index, Coverage.Of(known.Select(one => one.Index.Number))));
        return new(payload, global.DrainToImmutable(), local.DrainToImmutable(), definition.Version);
    }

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
        Key.Of((byte[])[.. IndexPlace.StartOfIndex(index), .. field]);
}
