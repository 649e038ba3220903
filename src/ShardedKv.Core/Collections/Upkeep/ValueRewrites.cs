using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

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
            // Transactions that each compare a copy of the definition would hold each other up.
            var areTogether = store.Remembered?.Layout == CollectionLayout.Global;
            await Task.WhenAll(
                some.Chunk(areTogether ? ValuesAtOnce : 1).Select(part => RewriteAsync(part, cancellation)))
                .ConfigureAwait(false);
        }
    }

    /// <summary>The values are halved if they are too large or too busy for one transaction.</summary>
    private async Task RewriteAsync(Key[] ids, CancellationToken cancellation)
    {
        var attempts = 0;
        try
        {
            await store.Whole.TransactAsync(AttemptAsync, cancellation).ConfigureAwait(false);
        }
        catch (KvException failure) when (
            ids.Length > 1
                && failure is KvConflictException or KvRejectedException { Reason: RejectReason.BatchBounds })
        {
            await RewriteAsync(ids[..(ids.Length / 2)], cancellation).ConfigureAwait(false);
            await RewriteAsync(ids[(ids.Length / 2)..], cancellation).ConfigureAwait(false);
        }

        async Task AttemptAsync(KvTransaction transaction)
        {
            if (++attempts > 1 && ids.Length > 1)
            {
                throw new KvConflictException("Other writers have changed one of the values.");
            }

            var writer = new CollectionWriter(store, transaction);
            var known = await store.DefinitionAsync(cancellation).ConfigureAwait(false);
            if (await writer.ConfirmAsync(known).ConfigureAwait(false) is { IsDropped: false } definition)
            {
                await Task.WhenAll(ids.Select(id => RewriteAsync(writer, definition, id))).ConfigureAwait(false);
            }
        }
    }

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
