using Akka.Event;
using Akka.Persistence.Query;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>One slice of a projection, for as long as this member holds its lock and the stored row stays.</summary>
internal sealed record HeldSlice(
    KvProjection Projection,
    ProjectionRows Rows,
    StoredProjection Stored,
    int Number,
    Func<IndexedEvent, IEnumerable<EventEnvelope>> EnvelopesOf)
{
    public ProjectionNotes Notes => new(Rows, Stored);

    public CancellationToken Stop => Rows.Store.Cancellation;

    /// <summary>Whether the event of an ID at an offset is this slice's, and has not been handled by an earlier one.
    /// </summary>
    public bool Wants(string id, long offset) => ProjectionKeys.SliceOf(id, Stored.Row.Slices) == Number
        && (Stored.Row.BeforeReslicing.Count == 0 || !ProjectionChanges.Covers(Stored.Row.BeforeReslicing, id, offset));
}

/// <summary>Feeds a slice's events to its <see cref="SliceWriter"/>, and records what goes wrong.</summary>
internal sealed class SliceRunner(HeldSlice slice, JournalKeys journal, ILoggingAdapter log)
{
    private const int ErrorLengthMax = 2_000;

    /// <summary>With so many characters, the rows of all slices still fit into one transaction and one reply.</summary>
    private const int DetailsLengthMax = 8_000;

    private readonly ProjectionRows _rows = slice.Rows;

    public async Task RunAsync(IndexInterest interest, Action progress)
    {
        // A restore can bring another row with the same revision, which the comparisons of the commits would miss.
        var stored = await _rows.ReadAsync().ConfigureAwait(false) == slice.Stored
            ? slice.Stored
            : throw new JobTakenOverException();
        await slice.Notes.AdoptAsync(slice.Number, journal).ConfigureAwait(false);
        var start = await _rows.ReadSliceAsync(slice.Number).ConfigureAwait(false);
        var skips = await new SkippedEvents(_rows).ListAsync(start.Offset)
            .ToDictionaryAsync(
                skip => skip.Event.Offset,
                skip => new SkippedEvent(skip.Rebuilds == stored.Row.Rebuilds, skip.WasHandled))
            .ConfigureAwait(false);
        var watch = new HangWatch(slice, log);
        await using var watching = watch.ConfigureAwait(false);
        var writer = new SliceWriter(slice, skips, watch) { Offset = start.Offset };
        try
        {
            if (stored.Row.IsClearing)
            {
                // Either way the projection's row changes, which ends this wait.
                _ = await _rows.ClearAsync(stored).ConfigureAwait(false)
                    && await _rows.ReplaceAsync(stored, new(stored.Row) { IsClearing = false }).ConfigureAwait(false);
                await Task.Delay(Timeout.Infinite, slice.Stop).ConfigureAwait(false);
            }

            await CheckStartAsync(start).ConfigureAwait(false);
            var pages = new QueryReader(_rows.Store, journal, interest, isLive: true)
                .SliceAfterAsync(IndexList.Of(journal, stored.Tag), start.Offset, slice.Wants);
            await foreach (var (events, upTo, gap) in pages.ConfigureAwait(false))
            {
                // The gap is recorded first, because nothing shows it once the offset has passed it.
                if (gap is var (first, last))
                {
                    await WarnAsync(NoteKind.Gap, first, last).ConfigureAwait(false);
                }

                if (upTo > writer.Offset)
                {
                    await writer.HandleAsync(events, upTo).ConfigureAwait(false);
                    progress();
                }
            }
        }
        catch (Exception failure) when (!slice.Stop.IsCancellationRequested && !JobLoop.IsInterruption(failure))
        {
            var error = failure.Message[..Math.Min(failure.Message.Length, ErrorLengthMax)];
            var details = $"{error}\n\n{failure.InnerException ?? failure}";
            var stuck = new SliceRow { Offset = writer.Offset, Error = error, Failed = writer.Failed };
            stuck.Details = details[..Math.Min(details.Length, DetailsLengthMax)];
            stuck.DetailedError = error;
            await _rows.NoteErrorAsync(stored, slice.Number, stuck).ConfigureAwait(false);
            throw;
        }
    }

    private async Task CheckStartAsync(SliceRow start)
    {
        var stored = slice.Stored;
        if (start.Error.Length > 0
            && await _rows.FirstAfterAsync(start.Offset, stored, journal).ConfigureAwait(false) is null)
        {
            // The failing event was deleted or erased, and no commit is coming that would clear its error.
            await _rows.NoteErrorAsync(stored, slice.Number, new() { Offset = start.Offset }).ConfigureAwait(false);
        }

        if (start.Version < slice.Projection.Version && start.Offset > stored.Row.StartOffset)
        {
            await WarnAsync(NoteKind.OlderVersion, start.Offset, start.Offset).ConfigureAwait(false);
        }
    }

    private async Task WarnAsync(NoteKind kind, long first, long last)
    {
        if (await slice.Notes.WarnAsync(kind, slice.Number, first, last).ConfigureAwait(false))
        {
            log.Warning("The projection '{0}' goes on. {1}", slice.Projection.Name, NoteList.TextOf(kind, first, last));
        }
    }
}
