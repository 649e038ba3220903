using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Pauses, resumes, rebuilds and deletes one projection, for <see cref="KvProjections"/> and for the HTTP API.
/// It only changes the stored rows, which the members then obey.</summary>
/// <param name="started">The projections that this process has started, by name. A tool has none.</param>
internal sealed class ProjectionControl(
    ProjectionRows rows, JournalKeys journal, IReadOnlyDictionary<string, StartedProjection> started)
{
    private readonly string _name = rows.Keys.Name;

    public ProjectionRows Rows => rows;

    /// <summary>The store in which it looks for other projections, whatever the caller's rights are.</summary>
    public StoreCalls Whole { get; init; } = rows.Store;

    /// <summary>A change is refused unless this is still the <see cref="StoredProjection.Stamp"/>.</summary>
    public long? Seen { get; init; }

    private KvProjection? Own => started.GetValueOrDefault(_name)?.Definition;

    public static async Task<SortedSet<string>> NamesAsync(
        StoreCalls store, JournalKeys journal, IReadOnlyDictionary<string, StartedProjection> started)
    {
        var stored = await ProjectionRows.NamesAsync(store, journal.Name).ToListAsync().ConfigureAwait(false);
        return new(stored.Concat(started.Keys), StringComparer.Ordinal);
    }

    public async Task<StoredProjection> FindAsync() =>
        await (started.GetValueOrDefault(_name)?.ReadAsync(rows) ?? rows.ReadAsync()).ConfigureAwait(false)
        ?? throw new KvPersistenceException($"No member has started a projection '{_name}'.");

    public Task PauseAsync() => ChangeAsync(stored => rows.ReplaceAsync(stored, new(stored.Row) { IsPaused = true }));

    public Task ResumeAsync() => ChangeAsync(async stored =>
    {
        await CheckPrefixAsync(stored.Row.FoundKeys ? stored.Row : new(), "A later rebuild").ConfigureAwait(false);
        return await rows.ReplaceAsync(stored, new(stored.Row) { IsPaused = false, FoundKeys = false, Rival = "" })
            .ConfigureAwait(false);
    });

    public Task SkipAsync(long offset) => ChangeAsync(stored => new SkippedEvents(rows).AddAsync(stored, offset));

    public Task DismissWarningAsync() => ChangeAsync(stored => new ProjectionNotes(rows, stored).DismissAsync(journal));

    public Task RebuildAsync() => ChangeAsync(async stored =>
    {
        await CheckRebuildAsync(stored).ConfigureAwait(false);
        var next = ProjectionChanges.DefinitionOfRebuild(_name, stored.Row, Own);
        next.BeganAt = await rows.NowAsync(journal).ConfigureAwait(false);
        if (await RebuildsBesideAsync(stored).ConfigureAwait(false))
        {
            return await rows.ReplaceAsync(stored, ProjectionChanges.RebuiltBeside(stored.Row, next))
                .ConfigureAwait(false);
        }

        var notes = await ProjectionNotes.AtBeginningAsync(rows, journal, next.StartOffset).ConfigureAwait(false);
        return await rows.ChangeAsync(
            stored, state => ProjectionChanges.RebuiltInPlace(state, next), [.. notes, new Delete(rows.Keys.Gate)])
            .ConfigureAwait(false);
    });

    /// <summary>Whether the old read model would serve during a rebuild.</summary>
    public async Task<bool> RebuildsBesideAsync(StoredProjection stored) =>
        ProjectionChanges.CanRebuildBeside(stored.Row, Own?.ToRow() ?? stored.Row)
        && await rows.HasLevelAsync().ConfigureAwait(false)
        && await HasValidOffsetsAsync(stored).ConfigureAwait(false);

    public Task CancelRebuildAsync() => ChangeAsync(stored => stored.Row switch
    {
        { Next: not null } => rows.ReplaceAsync(stored, ProjectionChanges.Cancelled(stored.Row)),
        { WasCancelled: true } => Task.FromResult(true),
        _ => throw new InvalidOperationException(stored.Row.IsCopying
            ? $"The rebuild of '{_name}' has begun to replace the old read model, so it can no longer be cancelled."
            : $"The projection '{_name}' is not being rebuilt beside its read model, so there is nothing to cancel."),
    });

    /// <exception cref="InvalidOperationException">A rebuild is refused.</exception>
    public async Task CheckRebuildAsync(StoredProjection stored)
    {
        var own = Own;
        if (own?.Version < stored.Row.Version && await rows.IsPresentAsync(stored.Row.Version).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"This member has version {own.Version} of the projection '{_name}', but members with version "
                + $"{stored.Row.Version} run. Call this on one of them, or when they have all stopped.");
        }

        await CheckPrefixAsync(own?.ToRow() ?? stored.Row, "A rebuild").ConfigureAwait(false);
    }

    /// <exception cref="InvalidOperationException">A deletion is refused.</exception>
    public async Task CheckDeletionAsync(StoredProjection stored, bool withReadModel)
    {
        if (!stored.Row.IsPaused
            && (Own is not null || await rows.IsPresentAsync(stored.Row.Version).ConfigureAwait(false)))
        {
            throw new InvalidOperationException(
                $"A member still has the projection '{_name}', and would handle all events again at its next start. "
                + "Remove it from the application first, or pause it to delete it anyway.");
        }

        if (withReadModel && stored.HasBegun)
        {
            _ = stored.Row.ReadModelPrefix.Length > 0 ? 0 : throw new InvalidOperationException(
                $"The projection '{_name}' has no ReadModelPrefix, so its keys are not known.");
            await CheckPrefixAsync(stored.Row, "A deletion").ConfigureAwait(false);
        }
    }

    public async Task DeleteAsync(bool withReadModel)
    {
        await CheckDeletionAsync(await FindAsync().ConfigureAwait(false), withReadModel).ConfigureAwait(false);
        await PauseAsync().ConfigureAwait(false);
        var retries = new RetryLoop(RetryPolicy.Default);
        while (await rows.ReadAsync().ConfigureAwait(false) is { } left)
        {
            _ = left.Row.IsPaused ? 0 : throw new KvPersistenceException($"Another caller has resumed '{_name}'.");
            _ = await TryClearRebuildAsync(left).ConfigureAwait(false)
                && (!withReadModel || !left.HasBegun || await rows.ClearAsync(left).ConfigureAwait(false))
                && await rows.DeleteAsync(left).ConfigureAwait(false);
            await retries.PauseAsync(null, rows.Store.Cancellation).ConfigureAwait(false);
        }

        started.GetValueOrDefault(_name)?.End();
    }

    /// <summary>After a restore, a slice can be at an offset whose event is lost. No rebuild could reach it.</summary>
    private async Task<bool> HasValidOffsetsAsync(StoredProjection stored)
    {
        var slices = await rows.SlicesAsync(stored).ConfigureAwait(false);
        var faults = await Task.WhenAll(
            slices.Select(slice => OffsetCheck.FaultOfAsync(rows.Store, journal, interest: null, slice.Offset)))
            .ConfigureAwait(false);
        return Array.TrueForAll(faults, fault => fault is null);
    }

    private async Task<bool> TryClearRebuildAsync(StoredProjection stored)
    {
        try
        {
            await (RebuildRunner.HasWork(stored.Row)
                ? RebuildRunner.ClearAsync(rows with { Store = Whole }, stored)
                : Task.CompletedTask).ConfigureAwait(false);
            return true;
        }
        catch (JobTakenOverException)
        {
            return false;
        }
    }

    private async Task CheckPrefixAsync(ProjectionRow own, string action)
    {
        if (await PrefixRivals.FindAsync(Whole, rows.Keys, own.ReadModelPrefix).ConfigureAwait(false) is { } rival)
        {
            throw new InvalidOperationException(
                $"{action} of '{_name}' would delete keys of {rival}, because their prefixes overlap. If you no "
                + "longer use that one, delete it first, without its read model.");
        }
    }

    private StoredProjection AsSeen(StoredProjection stored) => (Seen ?? stored.Stamp) == stored.Stamp
        ? stored
        : throw new InvalidOperationException(
            $"Nothing was changed, because the projection '{_name}' has changed meanwhile. Look at it again.");

    private async Task ChangeAsync(Func<StoredProjection, Task<bool>> tryChange)
    {
        var retries = new RetryLoop(RetryPolicy.Default, rows.Store.Timeout);
        while (!await tryChange(AsSeen(await FindAsync().ConfigureAwait(false))).ConfigureAwait(false))
        {
            var pause = retries.NextPause()
                ?? throw new KvPersistenceException($"Other callers keep changing the projection '{_name}'.");
            await Task.Delay(pause, rows.Store.Cancellation).ConfigureAwait(false);
        }
    }
}
