using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence.Query;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Projections;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence;

/// <summary>Starts, awaits, inspects and controls the projections of one journal. It is thread-safe.</summary>
/// <remarks>
/// All methods but <see cref="Start"/> concern the whole cluster, and also work on a member that does not run the
/// projection. They throw a <see cref="KvPersistenceException"/> if no member has started it, or the store fails.
/// </remarks>
public sealed class KvProjections
{
    private static readonly RetryPolicy Polling = new() { PauseMax = TimeSpan.FromMilliseconds(100) };

    private readonly ConcurrentDictionary<string, KvProjection> _started = new(StringComparer.Ordinal);
    private readonly JournalAccess _journal;
    private readonly Func<IndexedEvent, IEnumerable<EventEnvelope>> _envelopesOf;
    private readonly ActorSystem _system;

    internal KvProjections(
        JournalAccess journal, Func<IndexedEvent, IEnumerable<EventEnvelope>> envelopesOf, ActorSystem system) =>
        (_journal, _envelopesOf, _system) = (journal, envelopesOf, system);

    /// <summary>
    /// Lets this member run a projection until its actor system stops. It returns at once, and the projection waits for
    /// the store.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// This member has started a projection with the same name, or with an overlapping prefix.
    /// </exception>
    public void Start(KvProjection projection)
    {
        ArgumentNullException.ThrowIfNull(projection);
        var rival = _started.Values.FirstOrDefault(other => Overlap(other.ToRow(), projection.ToRow()));
        if (rival is not null && rival.Name != projection.Name)
        {
            throw new InvalidOperationException(
                $"The prefixes of the projections '{rival.Name}' and '{projection.Name}' overlap, so a rebuild of one "
                + "would delete keys of the other.");
        }

        if (!_started.TryAdd(projection.Name, projection))
        {
            throw new InvalidOperationException($"This member has already started a projection '{projection.Name}'.");
        }

        var log = Logging.GetLogger(_system, typeof(KvProjections));
        _journal.Background.Run(new ProjectionRunner(projection, _journal, _envelopesOf, log).RunAsync);
        _journal.Background.Run(stop => JobMetrics.ReportProjectionAsync(
            _system, _journal.Settings.Name, projection.Name, () => GetStatusAsync(projection.Name, stop), stop));
    }

    /// <summary>Waits until a projection has handled every event that was persisted before this call.</summary>
    /// <exception cref="TimeoutException">It has not got so far in time. The message says why.</exception>
    public async Task WaitAsync(string name, TimeSpan timeout, CancellationToken cancellation = default)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        end.CancelAfter(timeout);
        var reason = "The store has not answered, or has not yet given the newest events their offsets.";
        try
        {
            var (rows, stored) = await FindAsync(name, end.Token).ConfigureAwait(false);
            var reader = await ReaderAsync(rows.Store).ConfigureAwait(false);
            var last = await reader.LastEventsAsync(IndexList.Of(_journal.Keys, stored.Tag), count: 1)
                .SelectMany(events => events).LastOrDefaultAsync(end.Token).ConfigureAwait(false);
            var polls = new RetryLoop(Polling);
            while (await ProgressAsync(name, rows, stored).ConfigureAwait(false) is var status
                && (status.Offset < last.Offset || stored.Row.IsClearing))
            {
                reason = status.Error
                    ?? (status.IsPaused ? "It is paused." : $"It is at offset {status.Offset} of {last.Offset}.");
                await polls.PauseAsync(null, end.Token).ConfigureAwait(false);
                (rows, stored) = await FindAsync(name, end.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"The projection '{name}' has not caught up in time. {reason}");
        }
    }

    /// <summary>Returns how far a projection has got, and what stops it.</summary>
    public async Task<KvProjectionStatus> GetStatusAsync(string name, CancellationToken cancellation = default)
    {
        var (rows, stored) = await FindAsync(name, cancellation).ConfigureAwait(false);
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        await IndexProgress.CurrentAsync(rows.Store, _journal.Keys, open.Interest).ConfigureAwait(false);
        return await ProgressAsync(name, rows, stored).ConfigureAwait(false);
    }

    /// <summary>Returns the status of every projection that any member has started, ordered by name.</summary>
    public async Task<IReadOnlyList<KvProjectionStatus>> ListAsync(CancellationToken cancellation = default)
    {
        List<KvProjectionStatus> all = [];
        foreach (var name in await NamesAsync(cancellation).ConfigureAwait(false))
        {
            all.Add(await GetStatusAsync(name, cancellation).ConfigureAwait(false));
        }

        return all;
    }

    /// <summary>
    /// Pauses a projection, also across restarts. It commits nothing after this has returned, though a handler with
    /// outside effects can run until its member has heard of the pause.
    /// </summary>
    public Task PauseAsync(string name, CancellationToken cancellation = default) =>
        ChangeAsync(name, row => new(row) { IsPaused = true }, startsAnew: false, cancellation);

    /// <summary>Lets a paused projection go on, or a failing one try again at once.</summary>
    public Task ResumeAsync(string name, CancellationToken cancellation = default) =>
        ChangeAsync(name, row => new(row) { IsPaused = false, FoundKeys = false }, startsAnew: false, cancellation);

    /// <summary>
    /// Has a projection delete the keys under its <see cref="KvProjection.ReadModelPrefix"/>, and handle all events
    /// again. If this member has started the projection, its definition replaces the stored one. It returns when the
    /// order is stored, and <see cref="WaitAsync"/> waits for the result.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The projection writes to the store but has no prefix, or its prefix overlaps that of another one that is not
    /// paused.
    /// </exception>
    public async Task RebuildAsync(string name, CancellationToken cancellation = default)
    {
        var own = Rebuilt((await FindAsync(name, cancellation).ConfigureAwait(false)).Stored.Row);
        foreach (var other in (await NamesAsync(cancellation).ConfigureAwait(false)).Where(other => other != name))
        {
            var (_, rival) = await FindAsync(other, cancellation).ConfigureAwait(false);
            if (!rival.Row.IsPaused && Overlap(own, rival.Row))
            {
                throw new InvalidOperationException(
                    $"A rebuild of '{name}' would delete keys of the projection '{other}', because their prefixes "
                    + $"overlap. If you no longer use '{other}', pause it first.");
            }
        }

        await ChangeAsync(name, Rebuilt, startsAnew: true, cancellation).ConfigureAwait(false);

        ProjectionRow Rebuilt(ProjectionRow stored)
        {
            var row = _started.GetValueOrDefault(name)?.ToRow() ?? new(stored) { IsPaused = false, FoundKeys = false };
            row.IsClearing = row.ReadModelPrefix.Length > 0;
            return row.IsClearing || !row.IsExactlyOnce ? row : throw new InvalidOperationException(
                $"The projection '{name}' has no ReadModelPrefix, so a rebuild could not delete its keys, and every "
                + "event would count twice. Give it one, and call this on a member that has started it.");
        }
    }

    private static bool Overlap(ProjectionRow one, ProjectionRow other) =>
        Math.Min(one.ReadModelPrefix.Length, other.ReadModelPrefix.Length) is > 0 and var shorter
        && one.ReadModelPrefix[..shorter] == other.ReadModelPrefix[..shorter];

    private async Task<SortedSet<string>> NamesAsync(CancellationToken cancellation)
    {
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        var stored = await ProjectionRows.NamesAsync(store, _journal.Settings.Name).ToListAsync(cancellation)
            .ConfigureAwait(false);
        return new(stored.Concat(_started.Keys), StringComparer.Ordinal);
    }

    private async Task ChangeAsync(
        string name, Func<ProjectionRow, ProjectionRow> change, bool startsAnew, CancellationToken cancellation)
    {
        var retries = new RetryLoop(RetryPolicy.Default, _journal.Settings.Timeout);
        while (await FindAsync(name, cancellation).ConfigureAwait(false) is var (rows, stored)
            && !await rows.ReplaceAsync(stored, change(stored.Row), startsAnew).ConfigureAwait(false))
        {
            var pause = retries.NextPause()
                ?? throw new KvPersistenceException($"Other callers keep changing the projection '{name}'.");
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<KvProjectionStatus> ProgressAsync(string name, ProjectionRows rows, StoredProjection stored)
    {
        var status = await rows.StatusAsync(name, stored, _journal.Keys).ConfigureAwait(false);
        return status with { Error = _started.GetValueOrDefault(name)?.ObstacleIn(stored.Row) ?? status.Error };
    }

    private async Task<(ProjectionRows Rows, StoredProjection Stored)> FindAsync(
        string name, CancellationToken cancellation)
    {
        var keys = new ProjectionKeys(_journal.Settings.Name, KvProjection.CheckedName(name));
        var rows = new ProjectionRows(await StoreAsync(cancellation).ConfigureAwait(false), keys);
        var stored = await rows.ReadAsync(_started.GetValueOrDefault(name)).ConfigureAwait(false);
        return (rows, stored ?? throw new KvPersistenceException($"No member has started a projection '{name}'."));
    }

    private async Task<StoreCalls> StoreAsync(CancellationToken cancellation)
    {
        var open = await _journal.OpenAsync().WaitAsync(cancellation).ConfigureAwait(false);
        return open.Store with { Cancellation = cancellation };
    }

    private async Task<QueryReader> ReaderAsync(StoreCalls store) =>
        new(store, _journal.Keys, (await _journal.OpenAsync().ConfigureAwait(false)).Interest, isLive: false);
}
