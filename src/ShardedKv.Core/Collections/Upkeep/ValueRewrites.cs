using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <returns>The fields that a value is to have, in the indexes for which they are known.</returns>
internal delegate List<IndexFields> FieldSource(StoredCollection definition, Key id, StoredValue value);

/// <summary>Writes values again by the present definition, with their content unchanged.</summary>
internal sealed class ValueRewrites(CollectionStore store, FieldSource source, StepCount done)
{
    private readonly StepPace _pace = new();

    /// <summary>A value keeps the fields that it names, so no program's function is needed.</summary>
    public static List<IndexFields> NamedFields(StoredCollection definition, Key id, StoredValue value) =>
        [.. definition.Indexes.Select(index => value.KnownIn(definition, index, id)).OfType<IndexFields>()];

    /// <param name="values">They may have changed since they were read.</param>
    public Task RunAsync(IAsyncEnumerable<ValueOfId> values, CancellationToken cancellation) => values
        .InSteps(_pace.Puts, row => row.Stored.Payload.Length + row.Id.Span.Length, cancellation)
        .Select(async (List<ValueOfId> step, CancellationToken _) =>
        {
            var definition = await store.DefinitionToWriteAsync(cancellation).ConfigureAwait(false);
            return step.ConvertAll(row => (row.Id, Put: definition is null ? null : AsRequest(definition, row)));
        })
        .RunEachAsync(async step =>
        {
            await store.PutEachAsync(
                _pace, step, one => one.Put, one => RewriteAsync(one.Id, cancellation), cancellation)
                .ConfigureAwait(false);
            done.Add(step.Count);
        });

    /// <summary>A put that the shard refuses if the value has changed.</summary>
    /// <returns>Null if the value needs a transaction, for example to reserve a unique field.</returns>
    private Put? AsRequest(StoredCollection definition, ValueOfId row)
    {
        // A node below the level would ignore the revision.
        if (definition.Layout != CollectionLayout.Local || !store.HasAnsweredLookup)
        {
            return null;
        }

        var (next, _) = CollectionWriter.Checked(
            store, definition, row.Id, row.Stored.Payload, source(definition, row.Id, row.Stored));
        return next.Entries.SequenceEqual(row.Stored.Entries)
            && !next.LocalEntries.SequenceEqual(row.Stored.LocalEntries)
            ? new(store.Keys.Value(row.Id.Span), (next with { Replaces = row.Revision.Value }).Encode())
            : null;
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

        var known = source(definition, id, value);
        var next = definition.ValueOf(id, value.Payload, known);
        if (value.Version > definition.Version || !next.LocalEntries.SequenceEqual(value.LocalEntries)
            || next.Entries.Except(value.Entries).Any())
        {
            // With a version that is too old, this is refused and repeated with the present definition.
            await writer.PutAsync(definition, id, value.Payload, known).ConfigureAwait(false);
        }
    }
}
