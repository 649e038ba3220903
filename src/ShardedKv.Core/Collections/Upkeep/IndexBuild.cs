using System.Collections.Concurrent;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Adds the values that this program's indexes lack.</summary>
/// <remarks>Once an index is in the stored definition and the fences are raised, every put maintains it, is refused, or
/// leaves a value that does not cover it. So one pass that begins afterwards completes it.</remarks>
internal sealed class IndexBuild<T>(KvCollection<T> collection, CollectionStore view, IProgress<long>? progress = null)
{
    /// <summary>After so many values whose fields cannot be computed, the fault is the program's, and a pass ends.
    /// </summary>
    private const int FailuresMax = 20;

    /// <summary>The collections in which a lookup of this process is covering values.</summary>
    private static readonly ConcurrentDictionary<(IKvStore Store, Key Name), bool> Covering = [];

    private readonly CollectionStore _store = view.Current;
    private readonly CollectionNotes _notes = new(view.Current);
    private readonly StepCount _done = new(progress);

    private readonly ConcurrentDictionary<Key, KvValueException> _failures = [];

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

            await CoverAsync(NumbersOf(OwnIn(_store.Remembered), index => index.HasNulls), cancellation)
                .ConfigureAwait(false);
        }
        catch (KvException failure) when (_computed is { } index && failure is KvIndexException or KvValueException)
        {
            var ids = QuotedText.Listed(_failures.Keys.Order().Select(id => $"'{TextKeys.Excerpt(id)}'"));
            var text = _failures.Count > 1 ? $"{failure.Message} It fails for {ids}." : failure.Message;
            var note = new CollectionNote(NoteKind.FailedBuild, Definitions.IndexIn(failure) ?? index, text);
            await _notes.WriteAsync(note, cancellation).ConfigureAwait(false);
            throw;
        }

        await _notes.RemoveAsync(
            NoteKind.FailedBuild, note => OwnIn(_store.Remembered).Exists(own => own.Name == note.Index), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Computes the fields of all values that lack the entries with one of these numbers.</summary>
    public Task CoverAsync(int[] numbers, CancellationToken cancellation) => numbers is []
        ? Task.CompletedTask
        : CoverAsync(CoverageLookups.Lacking(_store, numbers).ValuesAsync(cancellation), cancellation);

    /// <summary>Does nothing if another caller of this process is at it, and does not fail.</summary>
    public async Task TryCoverAsync(IEnumerable<ValueOfId> values, CancellationToken cancellation)
    {
        var name = (_store.Whole.Whole, _store.Keys.Name);
        if (!Covering.TryAdd(name, true))
        {
            return;
        }

        try
        {
            await CoverAsync(values.ToAsyncEnumerable(), cancellation).ConfigureAwait(false);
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

    private static int[] NumbersOf(List<StoredIndex> indexes, Func<StoredIndex, bool> withNulls) =>
        [.. indexes.Select(index => index.Number), .. indexes.Where(withNulls).Select(index => index.NumberOfNulls)];

    /// <summary>A value whose fields cannot be computed fails this only when the others are covered.</summary>
    private async Task CoverAsync(IAsyncEnumerable<ValueOfId> values, CancellationToken cancellation)
    {
        await new ValueRewrites(_store, FieldsOf, _done).RunAsync(values, cancellation).ConfigureAwait(false);
        _ = _failures.IsEmpty ? 0 : throw _failures.MinBy(one => one.Key).Value;
    }

    /// <summary>This program's indexes that are new, and those that were built without their nulls. Rebuilding those
    /// gives every value a new revision, so it waits until the upgrade is final.</summary>
    private async Task<List<StoredIndex>> UnbuiltAsync(StoredCollection definition, CancellationToken cancellation)
    {
        var unbuilt = OwnIn(definition).FindAll(
            index => !index.IsComplete || (!index.HasNulls && collection.Find(index)!.Shape.MayBeNull));
        return unbuilt.Exists(index => index.IsComplete)
            && await _store.IsBelowLookupsAsync(cancellation).ConfigureAwait(false)
            ? unbuilt.FindAll(index => !index.IsComplete)
            : unbuilt;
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

        return await UnbuiltAsync(collection.Extend(stored), cancellation).ConfigureAwait(false) is not []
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

        var building = await UnbuiltAsync(definition, cancellation).ConfigureAwait(false);
        await CoverAsync(NumbersOf(building, _ => true), cancellation).ConfigureAwait(false);
        var done =
            await building.ToAsyncEnumerable().Where(IsDoneAsync).ToListAsync(cancellation).ConfigureAwait(false);
        await _store.ChangeAsync(
            stored =>
                stored?.WithChanged(done, index => index with { IsComplete = true, HasNulls = true }), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>A pass can miss a value whose coverage others change meanwhile. Lookups find such a value anyway, but
    /// its unique field would not be reserved. So each group confirms from one snapshot that it has none.</summary>
    private async ValueTask<bool> IsDoneAsync(StoredIndex index, CancellationToken cancellation) =>
        !index.IsUnique
        || await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false)
            is not { Layout: CollectionLayout.Local } now
        || now.Find(index.Name)?.Number != index.Number
        || await IndexPages.Of(_store, now, index, [], []).CountAsync(cancellation)
            .ConfigureAwait(false) is { Uncovered: [] };

    /// <summary>A value keeps the fields that it names, also those of other programs' indexes.</summary>
    private List<IndexFields> FieldsOf(StoredCollection definition, Key id, StoredValue value)
    {
        var named = ValueRewrites.NamedFields(definition, id, value);
        var lacking = OwnIn(definition).FindAll(
            index => !value.Covers(index.Number) || named.Find(one => one.Index == index).KnownNulls is null);
        if (lacking is [.., var last])
        {
            _computed = last.Name;
            try
            {
                var computed = collection.Compute(_store, id, value, lacking);
                named = [.. named.Where(one => !lacking.Contains(one.Index)), .. computed];
                _failures.TryRemove(id, out _);
            }
            catch (KvValueException failure) when (_failures.Count < FailuresMax)
            {
                _failures[id] = failure;
            }

            named.Sort((one, other) => definition.Indexes.IndexOf(one.Index) - definition.Indexes.IndexOf(other.Index));
        }

        return named;
    }
}
