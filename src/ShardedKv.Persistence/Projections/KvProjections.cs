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

    private readonly ConcurrentDictionary<string, StartedProjection> _started = new(StringComparer.Ordinal);
    private readonly JournalAccess _journal;
    private readonly Func<IndexedEvent, IEnumerable<EventEnvelope>> _envelopesOf;
    private readonly ActorSystem _system;

    internal KvProjections(
        JournalAccess journal, Func<IndexedEvent, IEnumerable<EventEnvelope>> envelopesOf, ActorSystem system)
    {
        (_journal, _envelopesOf, _system) = (journal, envelopesOf, system);
        journal.HasProjection = () => !_started.IsEmpty;
    }

    /// <summary>
    /// Lets this member run a projection until its actor system stops. It returns at once, and the projection waits for
    /// the store.
    /// </summary>
    /// <exception cref="ArgumentException">The projection is to start both at the end and after an offset.</exception>
    /// <exception cref="InvalidOperationException">
    /// This member has started a projection with the same name, or with an overlapping prefix.
    /// </exception>
    public void Start(KvProjection projection)
    {
        ArgumentNullException.ThrowIfNull(projection);
        if (projection is { StartsAtEnd: true, StartsAfter: > 0 })
        {
            throw new ArgumentException("Set only one of StartsAtEnd and StartsAfter.", nameof(projection));
        }

        var rival = _started.Values.Select(other => other.Definition)
            .FirstOrDefault(other => Overlap(other.ToRow(), projection.ToRow()));
        if (rival is not null && rival.Name != projection.Name)
        {
            throw new InvalidOperationException(
                $"The prefixes of the projections '{rival.Name}' and '{projection.Name}' overlap, so a rebuild of one "
                + "would delete keys of the other.");
        }

        var started = new StartedProjection(projection, _journal, one => _started.TryRemove(new(projection.Name, one)));
        if (!_started.TryAdd(projection.Name, started))
        {
            throw new InvalidOperationException($"This member has already started a projection '{projection.Name}'.");
        }

        var log = Logging.GetLogger(_system, typeof(KvProjections));
        var runner = new ProjectionRunner(started, _journal, _envelopesOf, log);
        _journal.Background.Run(stop => runner.RunAsync(ReportAsync, stop));

        Task ReportAsync(CancellationToken stop) => JobMetrics.ReportProjectionAsync(
            _system, _journal.Settings.Name, projection.Name, () => GetStatusAsync(projection.Name, stop), stop);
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
            var last = await LastOffsetAsync(rows).ConfigureAwait(false);
            var polls = new RetryLoop(Polling);
            while (!await rows.HasPassedAsync(last, stored, _journal.Keys).ConfigureAwait(false))
            {
                var status = await ProgressAsync(name, rows, stored).ConfigureAwait(false);
                reason = status.Error ?? (status.IsPaused ? "It is paused."
                    : status.Version > _started.GetValueOrDefault(name)?.Definition.Version
                        ? $"It is at offset {status.Offset} of {last}, "
                            + $"and only members with version {status.Version} run it."
                    : $"It is at offset {status.Offset} of {last}.");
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
        await LastOffsetAsync(rows).ConfigureAwait(false);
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
    public Task PauseAsync(string name, CancellationToken cancellation = default) => ChangeAsync(
        name, (rows, stored) => rows.ReplaceAsync(stored, new(stored.Row) { IsPaused = true }), cancellation);

    /// <summary>Lets a paused projection go on, or a failing one try again at once.</summary>
    public Task ResumeAsync(string name, CancellationToken cancellation = default) => ChangeAsync(
        name,
        (rows, stored) => rows.ReplaceAsync(stored, new(stored.Row) { IsPaused = false, FoundKeys = false }),
        cancellation);

    /// <summary>
    /// Lets a projection go on without the event that stops it, and records that. A rebuild tries the event again, and
    /// leaves it out if it still fails.
    /// </summary>
    /// <param name="offset">The <see cref="KvProjectionStatus.FailedOffset"/> of its status.</param>
    /// <exception cref="InvalidOperationException">The event at this offset does not stop the projection.</exception>
    public Task SkipAsync(string name, long offset, CancellationToken cancellation = default) =>
        ChangeAsync(name, (rows, stored) => new SkippedEvents(rows).AddAsync(stored, offset), cancellation);

    /// <summary>Returns the events that a projection has skipped, in the order of their offsets.</summary>
    public async Task<IReadOnlyList<KvSkippedEvent>> ListSkippedAsync(
        string name, CancellationToken cancellation = default)
    {
        var (rows, _) = await FindAsync(name, cancellation).ConfigureAwait(false);
        return await new SkippedEvents(rows).ListAsync().Select(skip => new KvSkippedEvent
        {
            PersistenceId = skip.Event.PersistenceId,
            SequenceNr = skip.Event.SequenceNr,
            Offset = skip.Event.Offset,
            Error = skip.Error,
            SkippedAt = new DateTimeOffset(skip.SkippedAt, TimeSpan.Zero),
        }).ToListAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Clears a projection's <see cref="KvProjectionStatus.Warning"/>. A new cause brings it back.</summary>
    public Task DismissWarningAsync(string name, CancellationToken cancellation = default) => ChangeAsync(
        name, (rows, stored) => new ProjectionNotes(rows, stored).DismissAsync(_journal.Keys), cancellation);

    /// <summary>
    /// Has a projection delete the keys under its <see cref="KvProjection.ReadModelPrefix"/>, and handle all events
    /// again. If this member has started the projection, its definition replaces the stored one. It returns when the
    /// order is stored, and <see cref="WaitAsync"/> waits for the result.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The projection writes to the store but has no prefix, its prefix overlaps that of another one that is not
    /// paused, or a member with a higher <see cref="KvProjection.Version"/> than this one's runs.
    /// </exception>
    public Task RebuildAsync(string name, CancellationToken cancellation = default)
    {
        return ChangeAsync(name, TryAsync, cancellation);

        async Task<bool> TryAsync(ProjectionRows rows, StoredProjection stored)
        {
            var own = _started.GetValueOrDefault(name)?.Definition;
            if (own?.Version < stored.Row.Version
                && await rows.IsPresentAsync(stored.Row.Version).ConfigureAwait(false))
            {
                throw new InvalidOperationException(
                    $"This member has version {own.Version} of the projection '{name}', but members with version "
                    + $"{stored.Row.Version} run. Call this on one of them, or when they have all stopped.");
            }

            var row = own?.ToRow() ?? stored.Row;
            await CheckPrefixAsync(name, row, "A rebuild", cancellation).ConfigureAwait(false);
            var start = own is { StartsAtEnd: true } ? stored.Row.StartOffset : row.StartOffset;
            var notes = await ProjectionNotes.AtBeginningAsync(rows, _journal.Keys, start).ConfigureAwait(false);
            return await rows.ChangeAsync(stored, state => ProjectionChanges.Rebuilt(name, state, own), notes)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Deletes what is stored about a projection, so that it is no longer listed and no events are kept for it. A
    /// member that starts it afterwards begins a new one.
    /// </summary>
    /// <param name="withReadModel">Whether to delete the keys under its prefix too.</param>
    /// <exception cref="InvalidOperationException">
    /// A member still has the projection and it is not paused, or its read model cannot be deleted.
    /// </exception>
    public async Task DeleteAsync(string name, bool withReadModel = false, CancellationToken cancellation = default)
    {
        var (rows, stored) = await FindAsync(name, cancellation).ConfigureAwait(false);
        if (!stored.Row.IsPaused && (_started.ContainsKey(name)
            || await rows.IsPresentAsync(stored.Row.Version).ConfigureAwait(false)
            || await rows.IsTakenAsync(rows.Keys.Lock(slice: 0, version: 0)).ConfigureAwait(false)))
        {
            throw new InvalidOperationException(
                $"A member still has the projection '{name}', and would handle all events again at its next start. "
                + "Remove it from the application first, or pause it to delete it anyway.");
        }

        if (withReadModel)
        {
            _ = stored.Row.ReadModelPrefix.Length > 0 ? 0 : throw new InvalidOperationException(
                $"The projection '{name}' has no ReadModelPrefix, so its keys are not known.");
            await CheckPrefixAsync(name, stored.Row, "A deletion", cancellation).ConfigureAwait(false);
        }

        await PauseAsync(name, cancellation).ConfigureAwait(false);
        var retries = new RetryLoop(RetryPolicy.Default);
        while (await rows.ReadAsync().ConfigureAwait(false) is { } left)
        {
            _ = left.Row.IsPaused ? 0 : throw new KvPersistenceException($"Another caller has resumed '{name}'.");
            _ = (!withReadModel || await rows.ClearAsync(left).ConfigureAwait(false))
                && await rows.DeleteAsync(left).ConfigureAwait(false);
            await retries.PauseAsync(null, cancellation).ConfigureAwait(false);
        }

        _started.GetValueOrDefault(name)?.End();
    }

    private static bool Overlap(ProjectionRow one, ProjectionRow other) =>
        Math.Min(one.ReadModelPrefix.Length, other.ReadModelPrefix.Length) is > 0 and var shorter
        && one.ReadModelPrefix[..shorter] == other.ReadModelPrefix[..shorter];

    private async Task CheckPrefixAsync(string name, ProjectionRow own, string action, CancellationToken cancellation)
    {
        foreach (var other in (await NamesAsync(cancellation).ConfigureAwait(false)).Where(other => other != name))
        {
            var (_, rival) = await FindAsync(other, cancellation).ConfigureAwait(false);
            if (!rival.Row.IsPaused && Overlap(own, rival.Row))
            {
                throw new InvalidOperationException(
                    $"{action} of '{name}' would delete keys of the projection '{other}', because their prefixes "
                    + $"overlap. If you no longer use '{other}', pause it first.");
            }
        }
    }

    private async Task<SortedSet<string>> NamesAsync(CancellationToken cancellation)
    {
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        var stored = await ProjectionRows.NamesAsync(store, _journal.Settings.Name).ToListAsync(cancellation)
            .ConfigureAwait(false);
        return new(stored.Concat(_started.Keys), StringComparer.Ordinal);
    }

    private async Task ChangeAsync(
        string name, Func<ProjectionRows, StoredProjection, Task<bool>> tryChange, CancellationToken cancellation)
    {
        var retries = new RetryLoop(RetryPolicy.Default, _journal.Settings.Timeout);
        while (await FindAsync(name, cancellation).ConfigureAwait(false) is var (rows, stored)
            && !await tryChange(rows, stored).ConfigureAwait(false))
        {
            var pause = retries.NextPause()
                ?? throw new KvPersistenceException($"Other callers keep changing the projection '{name}'.");
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<KvProjectionStatus> ProgressAsync(string name, ProjectionRows rows, StoredProjection stored)
    {
        var status = await rows.StatusAsync(name, stored, _journal.Keys).ConfigureAwait(false);
        return _started.GetValueOrDefault(name)?.Definition.ObstacleIn(stored.Row) is { } own
            ? status with { Error = own, FailedOffset = null }
            : status;
    }

    private async Task<(ProjectionRows Rows, StoredProjection Stored)> FindAsync(
        string name, CancellationToken cancellation)
    {
        var keys = new ProjectionKeys(_journal.Settings.Name, KvProjection.CheckedName(name));
        var rows = new ProjectionRows(await StoreAsync(cancellation).ConfigureAwait(false), keys);
        var stored = await (_started.GetValueOrDefault(name)?.ReadAsync(rows) ?? rows.ReadAsync())
            .ConfigureAwait(false);
        return (rows, stored ?? throw new KvPersistenceException($"No member has started a projection '{name}'."));
    }

    private async Task<StoreCalls> StoreAsync(CancellationToken cancellation)
    {
        var open = await _journal.OpenAsync().WaitAsync(cancellation).ConfigureAwait(false);
        return open.Store with { Cancellation = cancellation };
    }

    /// <summary>Waits until every event that has been persisted has its offset.</summary>
    private async Task<long> LastOffsetAsync(ProjectionRows rows)
    {
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        return (await IndexProgress.CurrentAsync(rows.Store, _journal.Keys, open.Interest).ConfigureAwait(false))
            .LastOffset;
    }
}
