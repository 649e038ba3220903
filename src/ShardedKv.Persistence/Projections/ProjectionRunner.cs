using Akka.Event;
using Akka.Persistence.Query;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Runs on every member that has started a projection. It waits for the lock of each slice, follows the events
/// while it holds it, and begins again whenever the projection's row changes.</summary>
internal sealed class ProjectionRunner(
    StartedProjection started,
    JournalAccess journal,
    Func<IndexedEvent, IEnumerable<EventEnvelope>> envelopesOf,
    ILoggingAdapter log)
{
    private readonly KvProjection _own = started.Definition;
    private readonly JobLoop _loop = new($"The projection '{started.Definition.Name}'", log);
    private readonly ProjectionKeys _keys = new(journal.Settings.Name, started.Definition.Name);

    /// <summary>A member asks for its number of slices only once, or two with different numbers would take turns.
    /// </summary>
    private bool _hasSetSlices;

    /// <summary>Completes when it has been cancelled or the projection is deleted, and has released its locks.</summary>
    /// <param name="beside">Other work that lasts as long.</param>
    public async Task RunAsync(Func<CancellationToken, Task> beside, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = Task.WhenAll(
            _loop.RepeatAsync(_ => RunUntilChangedAsync(end.Token), end.Token),
            _loop.RepeatAsync(_ => KeepVersionAsync(end.Token), end.Token),
            beside(end.Token));
        await Task.WhenAny(running, started.Deleted).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
    }

    private ProjectionRows RowsOf(OpenJournal open, CancellationToken stop) =>
        new(open.Store.WithoutTimeout with { Cancellation = stop }, _keys);

    private async Task KeepVersionAsync(CancellationToken stop)
    {
        var open = await journal.OpenAsync().WaitAsync(stop).ConfigureAwait(false);
        await JobLoop.HoldAsync(
            open.Store.Store,
            _keys.Presence(_own.Version),
            held => new VersionKeeper(started, RowsOf(open, held), log).RunAsync(),
            stop).ConfigureAwait(false);
        throw new JobTakenOverException();
    }

    private async Task RunUntilChangedAsync(CancellationToken stop)
    {
        var open = await journal.OpenAsync().WaitAsync(stop).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var rows = RowsOf(open, end.Token);
        var stored = await started.ReadAsync(rows).ConfigureAwait(false) ?? throw new JobTakenOverException();

        // This happens even during a pause, so that a row without ReadsKeptEvents is not later taken for a gap.
        await Task.WhenAll(Enumerable.Range(0, stored.Row.Slices)
            .Select(slice => new ProjectionNotes(rows, stored).AdoptAsync(slice, journal.Keys))).ConfigureAwait(false);
        var (row, misfit) = (stored.Row, _own.ObstacleIn(stored.Row));
        var refusal = _own.Replays(row) ? null : misfit;
        if ((refusal ?? stored.Obstacle) is { } obstacle)
        {
            log.Error("The projection '{0}' does not run here. {1}", _own.Name, obstacle);
        }

        var isInCharge = misfit is null && row.Version == _own.Version;
        if (await TryPauseBesideRivalAsync(rows, stored).ConfigureAwait(false)
            || (isInCharge && row.Next is null && await TrySetSlicesAsync(rows, stored).ConfigureAwait(false)))
        {
            return;
        }

        List<Func<Action, Task>> jobs = refusal is null ? [] : [_ => RefuseAsync(new(rows, stored), refusal)];
        if (!row.IsPaused)
        {
            jobs.AddRange(isInCharge && !row.IsSwitching ? SliceJobs(_keys, stored) : []);
            jobs.AddRange(stored.Next is { } next && _own.Replays(row) ? SliceJobs(_keys.OfRebuild, next) : []);
            jobs.AddRange(RebuildRunner.HasWork(row) ? [_ => RebuildAsync()] : []);
        }

        var running = Task.WhenAll(
            jobs.Select(job => Task.Run(() => _loop.RepeatAsync(job, end.Token), CancellationToken.None)));
        try
        {
            await rows.WaitForChangeAsync(stored).ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await running.ConfigureAwait(false);
        }

        IEnumerable<Func<Action, Task>> SliceJobs(ProjectionKeys keys, StoredProjection definition) => Enumerable
            .Range(0, definition.Row.IsClearing ? 1 : definition.Row.Slices)
            .Select(Func<Action, Task> (slice) => progress => JobLoop.HoldAsync(
                open.Store.Store,
                keys.Lock(slice, _own.Version),
                held => new SliceRunner(
                    new(_own, RowsOf(open, held) with { Keys = keys }, definition, slice, envelopesOf),
                    journal.Keys,
                    log).RunAsync(open.Interest, progress),
                end.Token));

        Task RebuildAsync() => JobLoop.HoldAsync(
            open.Store.Store,
            _keys.RebuildLock,
            held => new RebuildRunner(RowsOf(open, held), stored, journal.Keys).RunAsync(open.Interest),
            end.Token);
    }

    /// <summary>A projection is stored before it looks for rivals. So of two that begin at once, at least one finds the
    /// other.</summary>
    /// <returns>Whether the projection's row has changed.</returns>
    private static async Task<bool> TryPauseBesideRivalAsync(ProjectionRows rows, StoredProjection stored)
    {
        var row = stored.Row;
        if (row.Rival.Length > 0 || row.Rebuilds > 0 || row.ReadModelPrefix.Length == 0
            || Array.Exists(await rows.SlicesAsync(stored).ConfigureAwait(false), one => one.Offset > row.StartOffset)
            || await PrefixRivals.FindAsync(rows.Store, rows.Keys, row.ReadModelPrefix).ConfigureAwait(false)
                is not { } rival)
        {
            return false;
        }

        await rows.ReplaceAsync(stored, new(row) { IsPaused = true, FoundKeys = true, Rival = rival })
            .ConfigureAwait(false);
        return true;
    }

    private static async Task RefuseAsync(ProjectionNotes notes, string refusal)
    {
        await notes.RefuseAsync(refusal).ConfigureAwait(false);
        await Task.Delay(ProjectionNotes.RefusalLifetime / 3, notes.Rows.Store.Cancellation).ConfigureAwait(false);
    }

    /// <returns>Whether the projection's row has changed.</returns>
    private async Task<bool> TrySetSlicesAsync(ProjectionRows rows, StoredProjection stored)
    {
        _hasSetSlices |= stored.Row.Slices == _own.Slices;
        if (_hasSetSlices)
        {
            return false;
        }

        _hasSetSlices = await rows.ChangeAsync(stored, state => ProjectionChanges.Resliced(state, _own.Slices))
            .ConfigureAwait(false);
        return true;
    }
}
