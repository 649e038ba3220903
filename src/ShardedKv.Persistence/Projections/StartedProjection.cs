using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;

namespace ShardedKv.Persistence.Projections;

/// <summary>A projection that this member has started. It is stored at its first use, and only then, so that a running
/// member does not bring a deleted one back. After the restore of a backup that lacks it, it is new again.</summary>
/// <param name="forget">Is called when the projection turns out to be deleted.</param>
internal sealed class StartedProjection(
    KvProjection definition, JournalAccess journal, Action<StartedProjection> forget)
{
    private readonly TaskCompletionSource _deleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _startedAt = Stamps.Next();

    /// <summary>The revision of its shard when it was last found there; 0 if it has not been.</summary>
    private long _foundAt;

    public KvProjection Definition => definition;

    public Task Deleted => _deleted.Task;

    /// <returns>Null if the projection has been deleted.</returns>
    public async Task<StoredProjection?> ReadAsync(ProjectionRows rows)
    {
        var foundAt = Volatile.Read(ref _foundAt);
        var (stored, now) = Deleted.IsCompleted ? default : await rows.ReadWithShardAsync().ConfigureAwait(false);
        var isRestored = foundAt > 0 && now - foundAt >= IndexProgress.RevisionJumpMin;
        if (stored is null && (foundAt == 0 || isRestored) && !Deleted.IsCompleted)
        {
            // The restored events are older than the restore's hold, which has lasted longer than a job's lock.
            _startedAt = Math.Max(_startedAt, isRestored ? Stamps.Next() - PersistenceKeys.JobLockLifetime.Ticks : 0);
            var row = definition.ToRow();
            row.StartOffset = definition.StartsAtEnd ? await EndAsync(rows).ConfigureAwait(false) : row.StartOffset;
            await rows.CreateAsync(row, journal.Keys).ConfigureAwait(false);
            (stored, now) = await rows.ReadWithShardAsync().ConfigureAwait(false);
        }

        Volatile.Write(ref _foundAt, Math.Max(1, now));
        if (stored is null)
        {
            End();
        }

        return stored;
    }

    public void End()
    {
        forget(this);
        _deleted.TrySetResult();
    }

    /// <summary>The offset at which the journal ended when this member started the projection. Its actors may have
    /// persisted events since.</summary>
    private async Task<long> EndAsync(ProjectionRows rows)
    {
        var open = await journal.OpenAsync().ConfigureAwait(false);
        var end = (await IndexProgress.CurrentAsync(rows.Store, journal.Keys, open.Interest).ConfigureAwait(false))
            .LastOffset;
        var newestFirst = new Scan(journal.Keys.Index.AllEvents.Between(1, end)) { Descending = true, Limit = 1 };
        return await rows.Store.PagesAsync(newestFirst)
            .SelectMany(pages => pages.SelectMany(
                page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers.Reverse()))
            .TakeWhile(pointer => pointer.Stamp > _startedAt)
            .Select(pointer => pointer.LastOffset - pointer.Count)
            .LastOrDefaultAsync(end).ConfigureAwait(false);
    }
}
