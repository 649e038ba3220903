using System.Diagnostics;
using Google.Protobuf;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;

namespace ShardedKv.Persistence.Projections;

/// <summary>Takes a rebuild from one stage to the next, on one member at a time. It needs no handler.</summary>
/// <remarks>
/// <para>
/// First, further slices replay the events into a <see cref="HiddenModel"/>, while the usual ones keep the old model up
/// to date. They never pass the usual ones, so they set no reminders, and cancelling them changes nothing. When both
/// are at the same offsets, the projection switches: the hidden model is now the one that the handler reads, and its
/// writes go to both. Then the differences are copied, and at last the hidden model is deleted.
/// </para>
/// <para>Switching a name instead would save the copy, but readers get plain keys directly, and watch them.</para>
/// </remarks>
internal sealed class RebuildRunner(ProjectionRows rows, StoredProjection stored, JournalKeys journal)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The usual slices stand still for at most this long, so that the others can reach them.</summary>
    private static readonly TimeSpan SwitchTimeMax = TimeSpan.FromSeconds(1);

    private readonly ProjectionRow _row = stored.Row;
    private readonly ProjectionRows _replay = rows.OfRebuild;
    private readonly CancellationToken _stop = rows.Store.Cancellation;

    public static bool HasWork(ProjectionRow row) => row.IsCopying || row.HasLeftovers || row.Next is not null;

    /// <summary>Does the work of one stage. Its end changes the projection's row, unless another member was first.
    /// </summary>
    public async Task RunAsync(IndexInterest interest)
    {
        try
        {
            await rows.CheckUnchangedAsync(stored).ConfigureAwait(false);
            await (_row.IsCopying ? CopyAsync(interest) : _row.HasLeftovers ? ClearAsync() : SwitchAsync())
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (!_stop.IsCancellationRequested && !JobLoop.IsInterruption(failure))
        {
            await new ProjectionNotes(rows, stored).RefuseAsync($"The rebuild cannot go on. {failure.Message}")
                .ConfigureAwait(false);
            throw;
        }

        throw new JobTakenOverException();
    }

    private async Task SwitchAsync()
    {
        var (began, next) = (Stopwatch.GetTimestamp(), stored.Next!);
        for (SliceRow[]? earlier = null; ; await Task.Delay(LookInterval, _stop).ConfigureAwait(false))
        {
            var found = await rows.FindSlicesAsync(stored).ConfigureAwait(false);
            var serving = Array.ConvertAll(found, ProjectionRows.SliceIn);
            var replayed = await _replay.SlicesAsync(next).ConfigureAwait(false);
            if (HaveReached(replayed, serving) && await TrySwitchAsync(found).ConfigureAwait(false))
            {
                return;
            }

            if (_row.IsSwitching
                ? Stopwatch.GetElapsedTime(began) > SwitchTimeMax
                : earlier is not null && HaveReached(replayed, earlier) && !HaveReached(replayed, serving))
            {
                await rows.ReplaceAsync(stored, new(_row) { IsSwitching = !_row.IsSwitching }).ConfigureAwait(false);
                return;
            }

            earlier = serving;
        }

        static bool HaveReached(SliceRow[] replayed, SliceRow[] serving) =>
            replayed.Zip(serving).All(pair => pair.First.Offset >= pair.Second.Offset);
    }

    /// <summary>The warnings of the new model replace those of the old one.</summary>
    private async Task<bool> TrySwitchAsync(Found?[] serving)
    {
        var notes = await new ProjectionNotes(_replay, stored.Next!).ListAsync().ConfigureAwait(false);
        var warnings = notes.Warnings.ToDictionary(
            one => rows.Keys.Note(ProjectionKeys.KindOf(one.Key), one.Key.Span[^1]), one => one.Note.ToByteArray());
        return await rows.TryChangeAsync(
            stored,
            serving,
            ProjectionChanges.Switched,
            [StoreCalls.Unchanged(rows.Keys.Gate, null), StoreCalls.Unchanged(_replay.Keys.Gate, null)],
            ProjectionNotes.AllKeys(rows.Keys).Select(
                KvRequest (key) => warnings.TryGetValue(key, out var note) ? new Put(key, note) : new Delete(key)))
            .ConfigureAwait(false);
    }

    private async Task CopyAsync(IndexInterest interest)
    {
        // With another tag, the new model may still lack values that the old one has. An error ends this wait, because
        // the remedy may need the copy to be over.
        var end = (await IndexProgress.CurrentAsync(rows.Store, journal, interest).ConfigureAwait(false)).LastOffset;
        while (!await rows.HasPassedAsync(end, stored, journal).ConfigureAwait(false)
            && await rows.StopsAsync(stored).ConfigureAwait(false) is [])
        {
            await Task.Delay(LookInterval, _stop).ConfigureAwait(false);
        }

        await new ModelCopy(rows, stored).RunAsync().ConfigureAwait(false);
        await new SkippedEvents(rows).ChangeAsync(stored, skip => skip.IsHandledByRebuild ? null : skip)
            .ConfigureAwait(false);

        // The plan of a large event names hidden keys, so it has to end first.
        var copied = new ProjectionRow(_row) { IsCopying = false, HasLeftovers = true };
        while (!await rows.Store.CommitAsync(
            [rows.Unchanged(stored), StoreCalls.Unchanged(rows.Keys.Gate, null)],
            [new Put(rows.Keys.Control, copied.ToByteArray())]).ConfigureAwait(false))
        {
            await Task.Delay(LookInterval, _stop).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes what an earlier rebuild has left, and puts the slices of the next one at their start.</summary>
    private async Task ClearAsync()
    {
        await ClearAsync(rows, stored).ConfigureAwait(false);
        await new SkippedEvents(rows).ChangeAsync(
            stored, skip => skip.Rebuilds > _row.Rebuilds ? null : new(skip) { IsHandledByRebuild = false })
            .ConfigureAwait(false);
        KvRequest[] beginning = _row.Next is not { } next ? [] :
        [
            .. _replay.PutsOf(ProjectionChanges.Beginning(next).Slices),
            .. await ProjectionNotes.AtBeginningAsync(_replay, journal, next.StartOffset).ConfigureAwait(false),
        ];
        await rows.ReplaceAsync(stored, new(_row) { HasLeftovers = false }, beginning).ConfigureAwait(false);
    }

    /// <summary>Deletes the hidden model and the rows of its slices. Each step compares the projection's row, or a
    /// member that has been held up could delete values of the next rebuild.</summary>
    /// <exception cref="JobTakenOverException">That row has changed.</exception>
    public static async Task ClearAsync(ProjectionRows rows, StoredProjection stored)
    {
        var (hidden, stop) = (rows.Keys.HiddenModel(""), rows.Store.Cancellation);
        var definitions = new Scan(CollectionKeys.DefinitionsUnder(hidden.Names.Bytes.Span));
        await foreach (var name in rows.Store.PagesAsync(definitions).SelectMany(page => page)
            .Where(row => StoredCollection.Decode(row.Value)!.Layout != CollectionLayout.Dropped)
            .Select(row => CollectionKeys.NameInDefinition(row.Key)!).Distinct().ConfigureAwait(false))
        {
            var collection = new CollectionStore(rows.Store.Store, new(TextKeys.Of(name)));
            await rows.TransactAsync(stored, async transaction =>
            {
                if (StoredCollection.Decode(await transaction.GetAsync(collection.Keys.Definition(0))
                    .ConfigureAwait(false)) is { IsDropped: false } definition)
                {
                    collection.WriteDefinition(transaction, definition.BeginDrop());
                }
            }).ConfigureAwait(false);
            await collection.RaiseFencesAsync(stop).ConfigureAwait(false);
            await new CollectionChanges(collection).FinishDropAsync(stop).ConfigureAwait(false);
        }

        _ = await rows.DeleteAllAsync(stored, [KeyRange.Prefix(hidden.Keys.Bytes), .. rows.OfRebuild.Keys.OfSlices])
            .ConfigureAwait(false) ? 0 : throw new JobTakenOverException();
    }
}
