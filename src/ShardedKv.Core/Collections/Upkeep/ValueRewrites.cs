using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <returns>The fields that a value is to have in an index; null if they are not known.</returns>
internal delegate List<Key>? FieldSource(StoredCollection definition, StoredIndex index, Key id, StoredValue value);

/// <summary>Writes values again by the present definition, with their content unchanged.</summary>
internal sealed class ValueRewrites(CollectionStore store, FieldSource source)
{
    private const int ValuesAtOnce = 64;

    /// <summary>The values keep the fields that they name, so no program's function is needed.</summary>
    public static ValueRewrites KeepingFields(CollectionStore store) =>
        new(store, static (definition, index, id, value) => value.FieldsIn(definition, index, id));

    public async Task RunAsync(IAsyncEnumerable<Key> ids, CancellationToken cancellation)
    {
        await foreach (var some in ids.Chunk(ValuesAtOnce).WithCancellation(cancellation).ConfigureAwait(false))
        {
            await Task.WhenAll(some.Select(id => RewriteAsync(id, cancellation))).ConfigureAwait(false);
        }
    }

    private Task RewriteAsync(Key id, CancellationToken cancellation) => store.Whole.TransactAsync(
        async transaction =>
        {
            if (await store.DefinitionToWriteAsync(cancellation).ConfigureAwait(false) is { IsDropped: false } known)
            {
                await RewriteAsync(new CollectionWriter(store, transaction), known, id).ConfigureAwait(false);
            }
        },
        cancellation);

    private async Task RewriteAsync(CollectionWriter writer, StoredCollection definition, Key id)
    {
        if (await writer.ReadAsync(id).ConfigureAwait(false) is not { } value)
        {
            return;
        }

        List<IndexFields> known =
        [
            .. from index in definition.Indexes
               let fields = source(definition, index, id, value)
               where fields is not null
               select new IndexFields(index, fields),
        ];
        var next = definition.ValueOf(id, value.Payload, known);
        if (value.Version > definition.Version || !next.LocalEntries.SequenceEqual(value.LocalEntries)
            || next.Entries.Except(value.Entries).Any())
        {
            // With a version that is too old, this is refused and repeated with the present definition.
            await writer.PutAsync(definition, id, value.Payload, known).ConfigureAwait(false);
        }
    }
}
