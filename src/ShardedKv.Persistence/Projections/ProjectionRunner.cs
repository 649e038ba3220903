using Akka.Event;
using Akka.Persistence.Query;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Runs on every member that has started a projection. It waits for the lock of each slice, follows the events
/// while it holds it, and begins again whenever the projection's row changes.</summary>
internal sealed class ProjectionRunner(
    KvProjection projection,
    JournalAccess journal,
    Func<IndexedEvent, IEnumerable<EventEnvelope>> envelopesOf,
    ILoggingAdapter log)
{
    private const int ErrorLengthMax = 2_000;

    private readonly JobLoop _loop = new($"The projection '{projection.Name}'", log);
    private readonly ProjectionKeys _keys = new(journal.Settings.Name, projection.Name);

    /// <summary>Completes when it has been cancelled and has released its locks.</summary>
    public Task RunAsync(CancellationToken stop) => _loop.RepeatAsync(_ => RunUntilChangedAsync(stop), stop);

    private async Task RunUntilChangedAsync(CancellationToken stop)
    {
        var open = await journal.OpenAsync().WaitAsync(stop).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var rows = new ProjectionRows(open.Store.WithoutTimeout with { Cancellation = end.Token }, _keys);
        var stored = (await rows.ReadAsync(projection).ConfigureAwait(false))!;
        var obstacle = projection.ObstacleIn(stored.Row) ?? stored.Obstacle;
        if (obstacle is not null)
        {
            log.Error("The projection '{0}' does not run here. {1}", projection.Name, obstacle);
        }

        var slices = obstacle is not null || stored.Row.IsPaused ? 0 : stored.Row.IsClearing ? 1 : projection.Slices;
        var running = Task.WhenAll(Enumerable.Range(0, slices).Select(slice => Task.Run(
            () => _loop.RepeatAsync(progress => JobLoop.HoldAsync(open.Store.Store, _keys.Lock(slice), held => RunSliceAsync(open, stored, slice, progress, held), end.Token), end.Token),
            CancellationToken.None)));
        try
        {
            await rows.WaitForChangeAsync(stored).ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await running.ConfigureAwait(false);
        }
    }

    private async Task RunSliceAsync(
        OpenJournal open, StoredProjection stored, int slice, Action progress, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var rows = new ProjectionRows(open.Store.WithoutTimeout with { Cancellation = end.Token }, _keys);
        var start = await rows.ReadSliceAsync(slice).ConfigureAwait(false);
        var writer = new SliceWriter(projection, rows, stored, slice, envelopesOf) { Offset = start.Offset };
        try
        {
            if (stored.Row.IsClearing)
            {
                // That changes the projection's row, which ends this wait.
                await rows.ClearAsync(stored).ConfigureAwait(false);
                await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(false);
            }

            if (start.Error.Length > 0
                && await rows.FirstAfterAsync(start.Offset, stored, journal.Keys).ConfigureAwait(false) is null)
            {
                // The failing event was deleted or erased, and no commit is coming that would clear its error.
                await rows.NoteErrorAsync(stored, slice, new SliceRow { Offset = start.Offset }).ConfigureAwait(false);
            }

            var pages = new QueryReader(rows.Store, journal.Keys, open.Interest, isLive: true).SliceAfterAsync(
                IndexList.Of(journal.Keys, projection.Tag),
                start.Offset,
                id => ProjectionKeys.SliceOf(id, projection.Slices) == slice);
            await foreach (var (events, upTo) in pages.ConfigureAwait(false))
            {
                await writer.HandleAsync(events, upTo).ConfigureAwait(false);
                progress();
            }
        }
        catch (Exception failure) when (!end.IsCancellationRequested && !JobLoop.IsInterruption(failure))
        {
            var error = failure.Message[..Math.Min(failure.Message.Length, ErrorLengthMax)];
            await rows.NoteErrorAsync(stored, slice, new SliceRow { Offset = writer.Offset, Error = error })
                .ConfigureAwait(false);
            throw;
        }
    }
}
