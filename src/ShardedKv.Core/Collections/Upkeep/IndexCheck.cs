using System.Diagnostics;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Notices that this program computes other fields than an index has stored, so that its lookups would miss
/// values. From then on they throw, and health warns.</summary>
/// <remarks>Functions cannot be compared, only their results. A process compares a sample before its first lookup of an
/// index, and every value that a lookup returns. <see cref="CheckAllAsync"/> compares all of them. Whoever finds a
/// difference names the value in the definition, so that all other clients compare it before their next lookup.
/// </remarks>
internal sealed class IndexCheck<T>(KvCollection<T> collection, CollectionStore store)
{
    /// <summary>So many values are taken from each end, because IDs often grow with time.</summary>
    private const int SampleSize = 100;

    /// <summary>One value is taken for each of so many different fields, which includes all members of most enums.
    /// </summary>
    private const int FieldsSampled = 64;

    /// <summary>The check of a smaller collection costs less than the change of its definition that records it.
    /// </summary>
    private const int RecordedValuesMin = 10_000;

    /// <returns>False if the index has disagreed, but has been dropped since.</returns>
    /// <exception cref="KvIndexException">The index is known to disagree, or the sample shows it.</exception>
    public async ValueTask<bool> RequireAsync(StoredIndex index, CancellationToken cancellation)
    {
        var key = KeyOf(index);
        var verdict = store.Known.Verdicts.GetOrAdd(
            key, static (_, with) => with.Check.VerdictOn(with.Index), (Check: this, Index: index));
        string? fault;
        try
        {
            fault = await verdict.Fault.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception) when (verdict.Fault.IsFaulted)
        {
            store.Known.Verdicts.TryRemove(new(key, verdict));
            throw;
        }

        if (fault is null && verdict.Disputed != index.Disputed)
        {
            store.Known.Verdicts.TryUpdate(key, VerdictOn(index), verdict);
            return await RequireAsync(index, cancellation).ConfigureAwait(false);
        }

        if (fault is not null
            && (await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false))?.Find(
                index.Name)?.Number == index.Number)
        {
            await NoteAsync(index, verdict, fault).ConfigureAwait(false);
            throw new KvIndexException(index.Name, fault);
        }

        return fault is null;
    }

    /// <summary>Records that a value has other fields in this program than in the store.</summary>
    public KvIndexException Disagreement(StoredIndex index, Key id)
    {
        _ = DisagreeAsync(index, id);
        return new(index.Name, MessageOf(index, id));
    }

    /// <param name="isPaced">It pauses for as long as it works, to leave room for the application.</param>
    /// <returns>At most one warning for each index.</returns>
    public async Task<List<string>> CheckAllAsync(bool isPaced, CancellationToken cancellation)
    {
        if (await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false) is not { } definition)
        {
            return [];
        }

        var (warnings, notes) = (new Dictionary<int, string>(), new CollectionNotes(store));
        var noted = await notes.ReadAllAsync(NoteKind.Changed, cancellation).ConfigureAwait(false);
        List<StoredIndex> agreeing = [];
        foreach (var stored in definition.Indexes)
        {
            try
            {
                collection.CheckPuts(definition, stored);
                if (stored.IsComplete && collection.Find(stored) is { } own
                    && (own.Build != stored.CheckedBy || noted.Exists(note => note.Index == own.Name)))
                {
                    agreeing.Add(stored);
                }
            }
            catch (KvIndexException different)
            {
                warnings[stored.Number] = different.Message;
            }
        }

        // This build's puts may differ from those of the last one, so after a rollback that one has to check again.
        await RecordAsync(agreeing.FindAll(index => index.CheckedBy != ""), _ => "", cancellation)
            .ConfigureAwait(false);
        var (count, worked) = (0L, Stopwatch.StartNew());
        var values = agreeing.Count == 0 ? AsyncEnumerable.Empty<ValueOfId>()
            : store.ValuesAsync(new Scan(store.Keys.Values), cancellation);
        await foreach (var row in values.TakeWhile(_ => agreeing.Count > 0).ConfigureAwait(false))
        {
            while (FaultOf(definition, agreeing, row) is var (index, failure))
            {
                agreeing.Remove(index);
                warnings[index.Number] = failure ?? await DisagreeAsync(index, row.Id).ConfigureAwait(false);
            }

            if (++count % StepPace.PutsMax == 0 && isPaced)
            {
                await Task.Delay(worked.Elapsed, cancellation).ConfigureAwait(false);
                worked.Restart();
            }
        }

        await notes.RemoveAsync(NoteKind.Changed, note => agreeing.Exists(one => one.Name == note.Index), cancellation)
            .ConfigureAwait(false);
        await RecordAsync(
            count >= RecordedValuesMin ? agreeing : [], index => collection.Find(index)!.Build, cancellation)
            .ConfigureAwait(false);

        // An index that was dropped meanwhile has lost entries for that reason.
        var remaining = (await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false))?.Indexes ?? [];
        return [.. remaining.Select(index => warnings.GetValueOrDefault(index.Number)).OfType<string>()];
    }

    private (Key, int, string) KeyOf(StoredIndex index) =>
        (store.Keys.Name, index.Number, collection.Find(index)!.Build);

    private IndexVerdict VerdictOn(StoredIndex index) =>
        new(new(() => CallSpans.AroundAsync("check-index", store.Name, () => SampleAsync(index), index.Name)))
        {
            Disputed = index.Disputed,
        };

    private string MessageOf(StoredIndex index, Key id) =>
        $"The index '{index.Name}' of '{collection.Name}' computes another field for '{TextKeys.Excerpt(id)}' than it "
        + "has stored, so its function or an enum has changed. Add the changed index under a new name, and drop the "
        + "old one. If you only drop it, the program builds it anew.";

    private Task RecordAsync(
        List<StoredIndex> indexes, Func<StoredIndex, string> checkedBy, CancellationToken cancellation) =>
        indexes is [] ? Task.CompletedTask : store.ChangeAsync(
            stored => stored?.WithChanged(indexes, index => index with { CheckedBy = checkedBy(index) }), cancellation);

    private async Task<string> DisagreeAsync(StoredIndex index, Key id)
    {
        var fault = MessageOf(index, id);
        var verdict = store.Known.Verdicts[KeyOf(index)] = new(new(Task.FromResult<string?>(fault)));
        await NoteAsync(index, verdict, fault).ConfigureAwait(false);
        try
        {
            var disputed = Convert.ToHexString(id.Span);
            await new CollectionStore(store.Current.Unfenced, store.Keys).ChangeAsync(
                stored => stored?.Find(index.Name)?.Disputed == disputed ? stored
                    : stored?.WithChanged([index], one => one with { Disputed = disputed }),
                CancellationToken.None).ConfigureAwait(false);
        }
        catch (KvException)
        {
            // A reader may be unable to write. The next process that compares all values names one.
        }

        return fault;
    }

    private async Task NoteAsync(StoredIndex index, IndexVerdict verdict, string fault)
    {
        try
        {
            var writer = new CollectionStore(store.Unfenced.WithTimeout(TimeSpan.FromSeconds(1)), store.Keys);
            await (verdict.IsTimeForNote()
                ? new CollectionNotes(writer)
                    .WriteAsync(new(NoteKind.Changed, index.Name, fault), CancellationToken.None)
                : Task.CompletedTask).ConfigureAwait(false);
        }
        catch (KvException)
        {
            // A reader may be unable to write. Its lookups throw all the same.
        }
    }

    /// <summary>It serves all callers that wait for it, so none of them can cancel it.</summary>
    private async Task<string?> SampleAsync(StoredIndex index)
    {
        if (await store.ReadDefinitionAsync(CancellationToken.None).ConfigureAwait(false) is not { } definition
            || definition.Find(index.Name)?.Number != index.Number)
        {
            return null;
        }

        var first = new Scan(store.Keys.Values) { Limit = SampleSize };
        IAsyncEnumerable<ValueOfId>[] parts =
        [
            DisputedAsync(index), OfDifferentFieldsAsync(definition, index),
            store.ValuesAsync(first, CancellationToken.None),
            store.ValuesAsync(first with { Descending = true }, CancellationToken.None),
        ];
        foreach (var part in parts)
        {
            // A value that cannot be read fails only the lookups that return it.
            var bytes = 0;
            await foreach (var row in part.Take(SampleSize).TakeWhile(_ => bytes < Steps.BytesMax)
                .ConfigureAwait(false))
            {
                bytes += row.Stored.Payload.Length;
                if (FaultOf(definition, [index], row) is (_, null))
                {
                    return MessageOf(index, row.Id);
                }
            }
        }

        return null;
    }

    private async IAsyncEnumerable<ValueOfId> DisputedAsync(StoredIndex index)
    {
        var id = Convert.FromHexString(index.Disputed);
        if (id is not []
            && await store.Whole.ReadAsync(store.Keys.Value(id), CancellationToken.None).ConfigureAwait(false)
                is { } found)
        {
            yield return new(Key.Of(id), StoredValue.Decode(found.Value)!, found.Revision);
        }
    }

    private async IAsyncEnumerable<ValueOfId> OfDifferentFieldsAsync(StoredCollection definition, StoredIndex index)
    {
        byte[] from = [];
        for (var count = 0; count < FieldsSampled && await IndexPages.Of(store, definition, index, from, null)
            .ReadAsync(null, 1, 0, hasRepeats: true, CancellationToken.None).ConfigureAwait(false)
            is { Entries: [var (place, id, found), ..] }; count++)
        {
            yield return new(id, StoredValue.Decode(found.Value)!, found.Revision);
            from = FieldEncoding.Behind(IndexPlace.FieldOf(place.Span).ToArray());
        }
    }

    /// <returns>An index that does not agree about the value, and the message if its field cannot be computed.
    /// </returns>
    private (StoredIndex Index, string? Failure)? FaultOf(
        StoredCollection definition, List<StoredIndex> indexes, ValueOfId row)
    {
        try
        {
            foreach (var own in indexes.Count == 0 ? [] : collection.Compute(store, row.Id, row.Stored, indexes))
            {
                // After a recovery, a global index can lack a value. Its migration adds that.
                if (row.Stored.KnownIn(definition, own.Index, row.Id) is { } stored
                    && (row.Stored.Version > 0 || stored.Fields.Count > 0)
                    && !(AreSame(own.Fields, stored.Fields) && AreSame(own.Nulls!, stored.Nulls ?? own.Nulls!)))
                {
                    return (own.Index, null);
                }
            }

            return null;
        }
        catch (KvException failure)
        {
            return (indexes.Find(index => index.Name == Definitions.IndexIn(failure)) ?? indexes[0], failure.Message);
        }

        static bool AreSame(IReadOnlyList<Key> one, IReadOnlyList<Key> other) =>
            one.SequenceEqual(other) || one.ToHashSet().SetEquals(other);
    }
}
