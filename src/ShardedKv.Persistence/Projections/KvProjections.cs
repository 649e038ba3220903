using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence.Query;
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
            .FirstOrDefault(other => PrefixRivals.Overlap(other.ReadModelPrefix, projection.ReadModelPrefix));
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

    /// <summary>Waits until a projection has handled every event that was persisted before this call. It does not wait
    /// for a rebuild beside the read model. In a request, prefer <see cref="WaitForEventAsync"/>.</summary>
    /// <exception cref="TimeoutException">It has not got so far in time. The message says why.</exception>
    public Task WaitAsync(string name, TimeSpan timeout, CancellationToken cancellation = default) =>
        new ProjectionWaits(this, _journal, name, timeout, cancellation).ForAllAsync(includesRebuild: false);

    /// <summary>Waits until a projection has handled the events of one persistence ID up to a sequence number, so that
    /// a request can read its own write. Later events do not hold it up, and other slices only while they apply an
    /// event that does not fit into a transaction.</summary>
    /// <param name="sequenceNr">The actor's <c>LastSequenceNr</c> once it has persisted the event. That event need not
    /// have the projection's tag.</param>
    /// <exception cref="KvPersistenceException">The journal has no such event.</exception>
    /// <inheritdoc cref="WaitAsync" path="/exception"/>
    public Task WaitForEventAsync(
        string name, string persistenceId, long sequenceNr, TimeSpan timeout, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(sequenceNr);
        return new ProjectionWaits(this, _journal, name, timeout, cancellation)
            .ForEventAsync(_journal.Keys.Of(persistenceId), sequenceNr);
    }

    /// <summary>Waits until readers see the result of the last rebuild, and then as <see cref="WaitAsync"/> does.
    /// </summary>
    /// <exception cref="KvPersistenceException">That rebuild was cancelled, by a call or by a rollback.</exception>
    /// <inheritdoc cref="WaitAsync" path="/exception"/>
    public Task WaitForRebuildAsync(string name, TimeSpan timeout, CancellationToken cancellation = default) =>
        new ProjectionWaits(this, _journal, name, timeout, cancellation).ForAllAsync(includesRebuild: true);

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
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        foreach (var name in await ProjectionControl.NamesAsync(store, _journal.Keys, _started).ConfigureAwait(false))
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
        ControlAsync(name, control => control.PauseAsync(), cancellation);

    /// <summary>Lets a paused projection go on, or a failing one try again at once.</summary>
    /// <exception cref="InvalidOperationException">It has never begun, and its prefix overlaps that of another one.
    /// </exception>
    public Task ResumeAsync(string name, CancellationToken cancellation = default) =>
        ControlAsync(name, control => control.ResumeAsync(), cancellation);

    /// <summary>
    /// Lets a projection go on without the event that stops it, and records that. A rebuild tries the event again, and
    /// leaves it out if it still fails.
    /// </summary>
    /// <param name="offset">The <see cref="KvProjectionStatus.FailedOffset"/> of its status.</param>
    /// <exception cref="InvalidOperationException">The event at this offset does not stop the projection.</exception>
    public Task SkipAsync(string name, long offset, CancellationToken cancellation = default) =>
        ControlAsync(name, control => control.SkipAsync(offset), cancellation);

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
    public Task DismissWarningAsync(string name, CancellationToken cancellation = default) =>
        ControlAsync(name, control => control.DismissWarningAsync(), cancellation);

    /// <summary>
    /// Has a projection handle all events again, and replace the keys under its
    /// <see cref="KvProjection.ReadModelPrefix"/> with the result. The old read model serves and follows new events
    /// meanwhile. If this member has started the projection, its definition replaces the stored one. It returns when
    /// the order is stored, and <see cref="WaitForRebuildAsync"/> waits for the result. A running rebuild begins again.
    /// </summary>
    /// <remarks>A projection with outside effects has no transaction, so its keys are deleted first.</remarks>
    /// <exception cref="InvalidOperationException">
    /// The projection writes to the store but has no prefix, its prefix overlaps that of another one, or a member with
    /// a higher <see cref="KvProjection.Version"/> than this one's runs.
    /// </exception>
    public Task RebuildAsync(string name, CancellationToken cancellation = default) =>
        ControlAsync(name, control => control.RebuildAsync(), cancellation);

    /// <summary>Ends a rebuild, and leaves the old read model in use.</summary>
    /// <exception cref="InvalidOperationException">No rebuild runs, or it has begun to replace the old model.
    /// </exception>
    public Task CancelRebuildAsync(string name, CancellationToken cancellation = default) =>
        ControlAsync(name, control => control.CancelRebuildAsync(), cancellation);

    /// <summary>
    /// Deletes what is stored about a projection, so that it is no longer listed and no events are kept for it. A
    /// member that starts it afterwards begins a new one.
    /// </summary>
    /// <param name="withReadModel">Whether to delete the keys under its prefix too. They stay if the projection began
    /// paused because of them, and has never run.</param>
    /// <exception cref="InvalidOperationException">
    /// A member still has the projection and it is not paused, or its read model cannot be deleted.
    /// </exception>
    public Task DeleteAsync(string name, bool withReadModel = false, CancellationToken cancellation = default) =>
        ControlAsync(name, control => control.DeleteAsync(withReadModel), cancellation);

    internal async Task<KvProjectionStatus> ProgressAsync(string name, ProjectionRows rows, StoredProjection stored)
    {
        var status = await rows.StatusAsync(name, stored, _journal.Keys).ConfigureAwait(false);
        return DefinitionOf(name) is { } own && !own.Replays(stored.Row) && own.ObstacleIn(stored.Row) is { } obstacle
            ? status with { Error = obstacle, FailedOffset = null }
            : status;
    }

    internal async Task<(ProjectionRows Rows, StoredProjection Stored)> FindAsync(
        string name, CancellationToken cancellation)
    {
        var control = await ControlOfAsync(name, cancellation).ConfigureAwait(false);
        return (control.Rows, await control.FindAsync().ConfigureAwait(false));
    }

    /// <returns>Null if this member has not started the projection.</returns>
    internal KvProjection? DefinitionOf(string name) => _started.GetValueOrDefault(name)?.Definition;

    private async Task ControlAsync(
        string name, Func<ProjectionControl, Task> change, CancellationToken cancellation) =>
        await change(await ControlOfAsync(name, cancellation).ConfigureAwait(false)).ConfigureAwait(false);

    private async Task<ProjectionControl> ControlOfAsync(string name, CancellationToken cancellation)
    {
        var keys = new ProjectionKeys(_journal.Settings.Name, KvProjection.CheckedName(name));
        return new(new(await StoreAsync(cancellation).ConfigureAwait(false), keys), _journal.Keys, _started);
    }

    private async Task<StoreCalls> StoreAsync(CancellationToken cancellation)
    {
        var open = await _journal.OpenAsync().WaitAsync(cancellation).ConfigureAwait(false);
        return open.Store with { Cancellation = cancellation };
    }

    /// <summary>Waits until every event that has been persisted has its offset.</summary>
    internal async Task<long> LastOffsetAsync(ProjectionRows rows)
    {
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        return (await IndexProgress.CurrentAsync(rows.Store, _journal.Keys, open.Interest).ConfigureAwait(false))
            .LastOffset;
    }
}
