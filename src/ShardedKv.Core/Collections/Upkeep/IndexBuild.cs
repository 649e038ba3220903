using System.Collections.Concurrent;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Adds the values that this program's indexes lack.</summary>
/// <remarks>Once an index is in the stored definition and the fences are raised, every put maintains it, is refused, or
/// leaves a value that does not cover it. So one pass that begins afterwards completes it.</remarks>
internal sealed class IndexBuild<T>(KvCollection<T> collection, CollectionStore view)
{
    /// <summary>The collections in which a lookup of this process is covering values.</summary>
    private static readonly ConcurrentDictionary<(IKvStore Store, Key Name), bool> Covering = [];

    private readonly CollectionStore _store = view.Current;
    private readonly CollectionNotes _notes = new(view.Current);

    /// <summary>The index for which a field was computed last, to name it if that fails.</summary>
    private string? _computed;

    public async Task RunAsync(CancellationToken cancellation)
    {
        // An unused collection is left alone, so that a backup can still be restored into a new cluster.
        var stored = await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
        if (stored?.IsDropped ?? !await _store.HasValuesAsync(cancellation).ConfigureAwait(false))
        {
            return;
        }

        try
        {
            while (await HasWorkAsync(cancellation).ConfigureAwait(false))
            {
                await PassAsync(cancellation).ConfigureAwait(false);
            }

            await CoverAsync(UncoveredAsync(OwnIn(_store.Remembered), cancellation), cancellation)
                .ConfigureAwait(false);
        }
        catch (KvException failure) when (_computed is { } index && failure is KvIndexException or KvValueException)
        {
            var note = new CollectionNote(
                NoteKind.FailedBuild, (failure as KvIndexException)?.Index ?? index, failure.Message);
            await _notes.WriteAsync(note, cancellation).ConfigureAwait(false);
            throw;
        }

        await _notes.RemoveAsync(
            NoteKind.FailedBuild, note => OwnIn(_store.Remembered).Exists(own => own.Name == note.Index), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Computes the fields that these values lack. They keep those of other programs' indexes.</summary>
    public Task CoverAsync(IAsyncEnumerable<Key> ids, CancellationToken cancellation) =>
        new ValueRewrites(_store, FieldsOf).RunAsync(ids, cancellation);

    /// <summary>Does nothing if another caller of this process is at it, and gives up at the first failure.</summary>
    public async Task TryCoverAsync(Key[] ids, CancellationToken cancellation)
    {
        var name = (_store.Whole.Whole, _store.Keys.Name);
        if (!Covering.TryAdd(name, true))
        {
            return;
        }

        try
        {
            await CoverAsync(ids.ToAsyncEnumerable(), cancellation).ConfigureAwait(false);
        }
        catch (KvException)
        {
            // The values stay uncovered, and the next lookup finds them in the same way.
        }
        finally
        {
            Covering.TryRemove(name, out _);
        }
    }

    private List<StoredIndex> OwnIn(StoredCollection? definition) =>
        [.. definition?.Indexes.Where(index => collection.Find(index) is not null) ?? []];

    private async Task<bool> HasWorkAsync(CancellationToken cancellation)
    {
        var stored = await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
        if (stored is null or { IsDropped: true })
        {
            return stored is null;
        }

        return OwnIn(collection.Extend(stored)).Exists(index => !index.IsComplete)
            || await _notes.ReadAsync(NoteKind.Unchecked, cancellation).ConfigureAwait(false) is not null;
    }

    /// <summary>Completes the indexes, except for one that is dropped and added again meanwhile.</summary>
    private async Task PassAsync(CancellationToken cancellation)
    {
        // The lock only saves work. Two builders would do no harm.
        var held = await _store.Whole.LockAsync(_store.Keys.Definition(0), null, cancellation).ConfigureAwait(false);
        await using var releasing = held.ConfigureAwait(false);
        await CollectionPut<T>.DefineAsync(collection, _store, cancellation).ConfigureAwait(false);
        if (_store.Remembered is not { Layout: CollectionLayout.Local }
            || await _notes.ReadAsync(NoteKind.Unchecked, cancellation).ConfigureAwait(false) is not null)
        {
            // Only local indexes tell which values they lack.
            await new CollectionChanges(_store).MigrateAsync(cancellation).ConfigureAwait(false);
        }

        if (await _store.RaiseFencesAsync(cancellation).ConfigureAwait(false)
            is not { Layout: CollectionLayout.Local } definition)
        {
            return;
        }

        var building = OwnIn(definition).FindAll(index => !index.IsComplete);
        await CoverAsync(UncoveredAsync(building, cancellation), cancellation).ConfigureAwait(false);
        var done =
            await building.ToAsyncEnumerable().Where(IsDoneAsync).ToListAsync(cancellation).ConfigureAwait(false);
        await _store.ChangeAsync(stored => stored?.WithComplete(done), cancellation).ConfigureAwait(false);
    }

    /// <summary>A pass can miss a value whose coverage others change meanwhile. Lookups find such a value anyway, but
    /// its unique field would not be reserved. So each group confirms from one snapshot that it has none.</summary>
    private async ValueTask<bool> IsDoneAsync(StoredIndex index, CancellationToken cancellation) =>
        !index.IsUnique
        || await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false)
            is not { Layout: CollectionLayout.Local } now
        || await new IndexPages(_store, now, index, [], []).CountAsync(cancellation).ConfigureAwait(false) is not null;

    private IAsyncEnumerable<Key> UncoveredAsync(List<StoredIndex> indexes, CancellationToken cancellation) =>
        indexes.Count == 0 ? AsyncEnumerable.Empty<Key>() : _store.IdsByCoverageAsync(
            coverage => coverage.ToArray() is var bytes && indexes.Exists(index => !Coverage.Has(bytes, index.Number)),
            cancellation);

    private List<Key>? FieldsOf(StoredCollection definition, StoredIndex index, Key id, StoredValue value)
    {
        _computed = value.Covers(index.Number) || collection.Find(index) is null ? _computed : index.Name;
        return (value.Covers(index.Number) ? null : collection.Compute(_store, index, id, value))
            ?? value.FieldsIn(definition, index, id);
    }
}
