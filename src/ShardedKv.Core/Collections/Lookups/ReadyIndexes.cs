using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Waits until a store can answer a query: its indexes are built, and agree with this program.</summary>
internal readonly struct ReadyIndexes<T>(KvCollection<T> collection, CollectionStore store, FieldQuery query)
{
    private const string HowToBuild =
        "WithCollection builds it in the background, and BuildIndexesAsync builds it and waits.";

    /// <returns>Null if the collection has neither a definition nor values.</returns>
    /// <exception cref="KvIndexException">An index was not built in time, or differs from this program's.</exception>
    public async ValueTask<IndexPages?> OpenAsync(CancellationToken cancellation)
    {
        var definition = store.Remembered is { } known && Lacking(known) is null
            ? known
            : await WaitAsync(cancellation).ConfigureAwait(false);
        foreach (var condition in definition is null ? [] : query.Conditions)
        {
            var index = definition!.Find(condition.Index.Name)!;
            if (!await new IndexCheck<T>(collection, store).RequireAsync(index, cancellation).ConfigureAwait(false))
            {
                return await OpenAsync(cancellation).ConfigureAwait(false);
            }
        }

        return definition is null ? null : new(store, definition, query);
    }

    /// <returns>The first condition that the stored indexes cannot answer; null if there is none.</returns>
    private FieldCondition? Lacking(StoredCollection? definition)
    {
        foreach (var condition in query.Conditions)
        {
            if (definition?.Find(condition.Index.Name) is not { IsComplete: true } stored
                || stored.Kind != condition.Index.Kind || (condition.Nulls == NullUse.Needed && !stored.HasNulls))
            {
                return condition;
            }
        }

        return null;
    }

    private async Task<StoredCollection?> WaitAsync(CancellationToken cancellation)
    {
        for (var attempts = store.Attempts(); ;)
        {
            var definition = await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
            if (definition is null && await store.HasValuesAsync(cancellation).ConfigureAwait(false))
            {
                // Either the first put has come just now, or a recovery has lost the definition.
                definition = await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
            }
            else if (definition is null or { IsDropped: true })
            {
                return null;
            }

            if (Lacking(definition)?.Index.Name is not { } name)
            {
                return definition;
            }

            var (why, pause) =
                (await HopelessAsync(name, definition, cancellation).ConfigureAwait(false), attempts.NextPause());
            if (why is not null || pause is null)
            {
                throw new KvIndexException(
                    name,
                    $"The index '{name}' of '{collection.Name}' is not complete. "
                    + (why ?? $"The lookup has waited until its timeout. {HowToBuild}"));
            }

            collection.WantIndex();
            await Task.Delay(pause.Value, cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Why it is no use to wait for an index; null if it is.</returns>
    /// <exception cref="KvIndexException">The program defines the index differently.</exception>
    private async Task<string?> HopelessAsync(string name, StoredCollection? definition, CancellationToken cancellation)
    {
        var stored = definition?.Find(name);
        if ((stored is null ? collection.Find(name) : collection.Find(stored)) is var own && stored is null
            && (own!.IsOptional || !collection.IsBuiltInBackground))
        {
            return $"{HowToBuild} Neither adds an optional index.";
        }

        if (stored?.IsComplete == true && await store.IsBelowLookupsAsync(cancellation).ConfigureAwait(false))
        {
            return $"It lacks its nulls. {IndexPages.WaitsForUpgrade}";
        }

        return await new CollectionNotes(store).ReadAsync(NoteKind.FailedBuild, cancellation).ConfigureAwait(false)
            is { } note && note.Index == name
                ? $"Its build has failed. {note.Text}"
                : null;
    }
}
