using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Drops indexes, and migrates and drops collections. None of this needs the application's classes.</summary>
/// <remarks>Each begins with a change of the definition, which the fences then make binding. What follows can be
/// repeated, so a call that failed is finished by the next one.</remarks>
internal sealed class CollectionChanges(CollectionStore view, IProgress<long>? progress = null)
{
    private const int DeletesAtOnce = 400;

    private readonly CollectionStore _store = view.Current;
    private readonly CollectionNotes _notes = new(view.Current);
    private readonly StepCount _done = new(progress);

    /// <summary>All collections of a store, in the order of their names.</summary>
    public static IAsyncEnumerable<(CollectionStore Store, StoredCollection Definition)> AllAsync(
        IKvStore store, CancellationToken cancellation) =>
        KvStore.Of(store).RowsAsync(new Scan(CollectionKeys.AllDefinitions), cancellation)
            .DistinctBy(row => CollectionKeys.NameInDefinition(row.Key))
            .Select(row => (
                new CollectionStore(store, new(TextKeys.Of(CollectionKeys.NameInDefinition(row.Key)!))),
                StoredCollection.Decode(row.Value)!))
            .Where(one => one.Item2.Layout != CollectionLayout.Dropped);

    /// <summary>Finds the collections that have global indexes, and counts all. It wakes no idle group.</summary>
    /// <remarks>A definition counts only with all of its copies. An interrupted restore has not brought them all, and
    /// can be resumed only if nobody else writes.</remarks>
    public static async Task<(List<Key> Names, int Collections)> FindUnmigratedAsync(IKvStore store)
    {
        var scan = new Scan(CollectionKeys.AllDefinitions) { Tier = ReadTier.Eventual };
        var all = await KvStore.Of(store).RowsAsync(scan, CancellationToken.None)
            .AggregateBy(row => CollectionKeys.NameInDefinition(row.Key)!, 0, (copies, row) => copies + CountOf(row))
            .ToListAsync().ConfigureAwait(false);
        var whole = all.Where(one => one.Value == CollectionKeys.DefinitionCopies);
        return ([.. whole.Select(one => TextKeys.Of(one.Key))], all.Count);

        static int CountOf(ScannedRow row) =>
            StoredCollection.Decode(row.Value)!.Layout is CollectionLayout.Global or CollectionLayout.Migrating ? 1 : 0;
    }

    /// <returns>False if the store had no such index.</returns>
    public async Task<bool> DropIndexAsync(string name, CancellationToken cancellation)
    {
        var before = await _store.ChangeAsync(
            stored => stored?.Find(name) is { } index ? stored with { Indexes = stored.Indexes.Remove(index) } : stored,
            cancellation).ConfigureAwait(false);
        foreach (var kind in Enum.GetValues<NoteKind>())
        {
            await _notes.RemoveAsync(kind, note => note.Index == name, cancellation).ConfigureAwait(false);
        }

        await RemoveUnusedEntriesAsync(cancellation).ConfigureAwait(false);
        return before?.Find(name) is not null;
    }

    /// <summary>Gives the collection local indexes, and removes the global entries that it then no longer needs.
    /// </summary>
    /// <returns>False if the collection has local indexes already, or does not exist.</returns>
    /// <exception cref="KvValueException">A value is too large for its local entries. A note says so.</exception>
    public async Task<bool> MigrateAsync(CancellationToken cancellation)
    {
        var isOld = await _store.RaiseFencesAsync(cancellation).ConfigureAwait(false)
            is { Layout: CollectionLayout.Migrating };
        if (isOld)
        {
            try
            {
                var note = await _notes.ReadAsync(NoteKind.Unchecked, cancellation).ConfigureAwait(false);
                await AddLocalEntriesAsync(mayLackFields: note is not null, cancellation).ConfigureAwait(false);
            }
            catch (KvValueException failure)
            {
                var text = $"The migration cannot end until a value is changed or deleted. {failure.Message}";
                await _notes.WriteAsync(new(NoteKind.FailedBuild, "", text), cancellation).ConfigureAwait(false);
                throw;
            }

            await _store.ChangeAsync(
                stored => stored?.Layout == CollectionLayout.Migrating
                    ? stored with { Layout = CollectionLayout.Local }
                    : stored,
                cancellation).ConfigureAwait(false);
        }

        await _notes.RemoveAsync(NoteKind.Unchecked, null, cancellation).ConfigureAwait(false);
        await _notes.RemoveAsync(NoteKind.FailedBuild, note => note.Index == "", cancellation).ConfigureAwait(false);
        await RemoveUnusedEntriesAsync(cancellation).ConfigureAwait(false);
        return isOld;
    }

    /// <returns>False if the store had no such collection.</returns>
    public async Task<bool> DropAsync(CancellationToken cancellation)
    {
        var before = await _store.ChangeAsync(stored => stored?.BeginDrop(), cancellation).ConfigureAwait(false);
        await FinishDropAsync(cancellation).ConfigureAwait(false);
        return before is { Layout: not CollectionLayout.Dropped };
    }

    /// <summary>Does nothing unless a drop has begun. The fences must have been raised since.</summary>
    public async Task FinishDropAsync(CancellationToken cancellation)
    {
        while (await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false)
            is { Layout: CollectionLayout.Dropping } dropping)
        {
            foreach (var kind in Enum.GetValues<NoteKind>())
            {
                await _notes.RemoveAsync(kind, null, cancellation).ConfigureAwait(false);
            }

            if (await TryDeleteAsync(_store.Keys.AllContents, dropping, cancellation).ConfigureAwait(false))
            {
                await _store.ChangeAsync(
                    stored => stored?.Version == dropping.Version
                        ? stored with { Layout = CollectionLayout.Dropped }
                        : stored,
                    cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Rewrites the values that only name global entries.</summary>
    /// <param name="mayLackFields">A value may be older than a complete index. If it has no entry there, it then stays
    /// uncovered, so that a program computes its field. Otherwise that field is taken to be null.</param>
    public Task AddLocalEntriesAsync(bool mayLackFields, CancellationToken cancellation)
    {
        var values =
            _store.ValuesAsync(new Scan(_store.Keys.Values), cancellation).Where(row => row.Stored.Version == 0);
        return new ValueRewrites(_store, FieldsOf, _done).RunAsync(values, cancellation);

        List<IndexFields> FieldsOf(StoredCollection definition, Key id, StoredValue value) =>
            ValueRewrites.NamedFields(definition, id, value)
                .FindAll(one => !(mayLackFields && value.Version == 0 && one.Fields is []));
    }

    /// <summary>Removes the entries of all indexes that were dropped or migrated, also by interrupted calls.</summary>
    public async Task RemoveUnusedEntriesAsync(CancellationToken cancellation)
    {
        while (await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false) is { IsDropped: false } definition)
        {
            var kept = definition.Indexes.Where(definition.IsGlobal).Select(index => index.Number).Order().ToList();
            var unused = kept.Select(number => number + 1).Prepend(0).Zip(kept.Append(int.MaxValue)).Select(
                gap => new KeyRange(KeyOf(gap.First), KeyOf(gap.Second))).Where(range => !range.IsEmpty);
            if (await unused.ToAsyncEnumerable()
                .AllAsync((range, _) => TryDeleteAsync(range, definition, cancellation), cancellation)
                .ConfigureAwait(false))
            {
                var stale = new CoverageLookups(_store, coverage => HasOthers(coverage, definition));
                await new ValueRewrites(_store, ValueRewrites.NamedFields, _done)
                    .RunAsync(stale.ValuesAsync(cancellation), cancellation).ConfigureAwait(false);
                return;
            }
        }

        Key KeyOf(int number) => _store.Keys.Entry(IndexPlace.StartOfIndex(number));

        static bool HasOthers(byte[] coverage, StoredCollection definition) =>
            definition.Indexes.SelectMany(index => (int[])[index.Number, index.NumberOfNulls])
                .Count(number => Coverage.Has(coverage, number)) < Coverage.CountOf(coverage);
    }

    /// <returns>False if the definition has changed, so that the keys may be in use again.</returns>
    private async ValueTask<bool> TryDeleteAsync(
        KeyRange range, StoredCollection definition, CancellationToken cancellation)
    {
        var unchanged = new Compare(_store.Keys.Definition(0), new IfRevision(definition.Revision));

        // A replica reads each value that it deletes, so a step has to know their sizes.
        var steps = _store.Whole.RowsAsync(new Scan(range), cancellation)
            .InSteps(() => DeletesAtOnce, row => row.Key.Span.Length + row.Value.Length, cancellation);
        await foreach (var some in steps.ConfigureAwait(false))
        {
            var deletion = new Transaction([unchanged], [.. some.Select(row => new Delete(row.Key))], []);
            if (await _store.Whole.SendAsync(deletion, cancellation).ConfigureAwait(false)
                is not TransactionDone { Conflict: null })
            {
                return false;
            }

            _done.Add(some.Count);
        }

        return true;
    }
}
