using Akka.Event;
using Akka.Persistence.Query;
using ShardedKv.Core.Requests;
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

    /// <summary>When the holder crashes, its slices wait about this long.</summary>
    private static readonly TimeSpan LockLifetime = TimeSpan.FromSeconds(4);

    private static readonly RetryPolicy AfterFailure = new()
    {
        PauseMin = TimeSpan.FromMilliseconds(250),
        FirstPauseMax = TimeSpan.FromMilliseconds(500),
        PauseMax = TimeSpan.FromSeconds(30),
    };

    private readonly ProjectionKeys _keys = new(journal.Settings.Name, projection.Name);

    /// <summary>Completes when it has been cancelled and has released its locks.</summary>
    public Task RunAsync(CancellationToken stop) => RepeatAsync(_ => RunUntilChangedAsync(stop), stop);

    /// <summary>Whether the cause is an outage or another member's takeover, and not this projection.</summary>
    public static bool IsInterruption(Exception failure) =>
        failure is SliceTakenOverException or KvUnavailableException or KvOutcomeUnknownException
            or KvPersistenceException { IsTemporary: true } or LockException { Reply: not Rejected };

    /// <param name="attempt">Calls its argument when it makes progress, after which the pauses are short again.</param>
    private async Task RepeatAsync(Func<Action, Task> attempt, CancellationToken stop)
    {
        var (restarts, failures) = (new RetryLoop(RetryPolicy.Restart), new RetryLoop(AfterFailure));
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await attempt(() => failures = new RetryLoop(AfterFailure)).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is OperationCanceledException || IsInterruption(failure))
            {
                log.Debug("The projection '{0}' was interrupted: {1}", projection.Name, failure.Message);
                await restarts.PauseAsync(null, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception failure)
            {
                // The lock is free during the pause, so a member with a corrected handler can take over.
                log.Error(failure, "The projection '{0}' has failed, and will try again.", projection.Name);
                await failures.PauseAsync(null, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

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
            () => RepeatAsync(progress => RunSliceAsync(open, stored, slice, progress, end.Token), end.Token),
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
        var held = await open.Store.Store.LockAsync(_keys.Lock(slice), LockLifetime, stop).ConfigureAwait(false);
        await using var releasing = held.ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, held.Lost);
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
        catch (Exception failure) when (!end.IsCancellationRequested && !IsInterruption(failure))
        {
            var error = failure.Message[..Math.Min(failure.Message.Length, ErrorLengthMax)];
            await rows.NoteErrorAsync(stored, slice, new SliceRow { Offset = writer.Offset, Error = error })
                .ConfigureAwait(false);
            throw;
        }
    }
}
