using Akka.Event;
using Akka.Persistence.Query;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;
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

    /// <summary>Null if the handler works on the model that readers see.</summary>
    public HiddenModel? Hidden { get; } =
        Rows.Keys.IsOfRebuild || Stored.Row.IsCopying ? Rows.Keys.HiddenModel(Stored.Row.ReadModelPrefix) : null;

    /// <summary>The plain key or the collection's name, as the handler knows it.</summary>
    /// <returns>Null for the rows of reminders and projections.</returns>
    public string? NameInModel(Key key) => (Hidden?.Reveal(key) ?? key) is var seen
        && PersistenceKeys.IsProtected(seen.Span) ? CollectionKeys.NameInContent(seen) : TextKeys.TextOf(seen);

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

    private static readonly TimeSpan ReplayInterval = TimeSpan.FromMilliseconds(20);

    private readonly ProjectionRows _rows = slice.Rows;

    public async Task RunAsync(IndexInterest interest, Action progress)
    {
        var stored = slice.Stored;
        await _rows.CheckUnchangedAsync(stored).ConfigureAwait(false);
        await slice.Notes.AdoptAsync(slice.Number, journal).ConfigureAwait(false);
        var start = await _rows.ReadSliceAsync(slice.Number).ConfigureAwait(false);
        var skips = await new SkippedEvents(_rows).ListAsync(start.Offset)
            .ToDictionaryAsync(
                skip => skip.Event.Offset,
                skip => new SkippedEvent(skip.Rebuilds == stored.Row.Rebuilds, skip.WasHandled))
            .ConfigureAwait(false);
        var watch = new HangWatch(slice, log);
        await using var watching = watch.ConfigureAwait(false);
        var commits = new SliceCommits(slice) { Offset = start.Offset };
        var writer = new SliceWriter(slice, commits, skips, watch);
        try
        {
            if (stored.Row.IsClearing)
            {
                // Either way the projection's row changes, which ends this wait.
                _ = await _rows.ClearAsync(stored).ConfigureAwait(false)
                    && await _rows.ReplaceAsync(stored, new(stored.Row) { IsClearing = false }).ConfigureAwait(false);
                await Task.Delay(Timeout.Infinite, slice.Stop).ConfigureAwait(false);
            }

            await new LargeEvents(slice).SettleAsync().ConfigureAwait(false);
            await CheckStartAsync(start).ConfigureAwait(false);
            await foreach (var (events, upTo, gap) in PagesAsync(start.Offset, interest).ConfigureAwait(false))
            {
                // The gap is recorded first, because nothing shows it once the offset has passed it.
                if (gap is var (first, last))
                {
                    await WarnAsync(NoteKind.Gap, first, last).ConfigureAwait(false);
                }

                if (upTo > commits.Offset)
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
            var failed = (failure as RefusedPlanException)?.Event ?? writer.Failed;
            var stuck = new SliceRow { Offset = commits.Offset, Error = error, Failed = failed };
            stuck.Details = details[..Math.Min(details.Length, DetailsLengthMax)];
            stuck.DetailedError = error;
            await _rows.NoteErrorAsync(stored, slice.Number, stuck).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The slice of a rebuild goes only as far as the usual slice of the same number has got.</summary>
    private async IAsyncEnumerable<SlicePage> PagesAsync(long after, IndexInterest interest)
    {
        var reader = new QueryReader(_rows.Store, journal, interest, isLive: !_rows.Keys.IsOfRebuild);
        var usual = _rows with { Keys = new(_rows.Keys.Journal, _rows.Keys.Name) };
        var list = IndexList.Of(journal, slice.Stored.Tag);
        for (; ; await Task.Delay(ReplayInterval, slice.Stop).ConfigureAwait(false))
        {
            var end = _rows.Keys.IsOfRebuild
                ? (await usual.ReadSliceAsync(slice.Number).ConfigureAwait(false)).Offset
                : long.MaxValue;
            var pages = end > after
                ? reader.SliceAsync(list, after, end, slice.Stored.Row.BeganAt, slice.Wants)
                : AsyncEnumerable.Empty<SlicePage>();
            await foreach (var page in pages.ConfigureAwait(false))
            {
                yield return page;
            }

            after = Math.Max(after, end);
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
