using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;

namespace ShardedKv.Persistence.Projections;

/// <summary>A projection that this member has started. It is stored at its first use, and only then, so that a running
/// member does not bring a deleted one back.</summary>
/// <param name="forget">Is called when the projection turns out to be deleted.</param>
internal sealed class StartedProjection(
    KvProjection definition, JournalAccess journal, Action<StartedProjection> forget)
{
    private readonly long _startedAt = Stamps.Next();
    private readonly TaskCompletionSource _deleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _wasStored;

    public KvProjection Definition => definition;

    public Task Deleted => _deleted.Task;

    /// <returns>Null if the projection has been deleted.</returns>
    public async Task<StoredProjection?> ReadAsync(ProjectionRows rows)
    {
        var wasStored = _wasStored;
        var stored = Deleted.IsCompleted ? null : await rows.ReadAsync().ConfigureAwait(false);
        if (stored is null && !wasStored && !Deleted.IsCompleted)
        {
            var row = definition.ToRow();
            row.StartOffset = definition.StartsAtEnd ? await EndAsync(rows).ConfigureAwait(false) : row.StartOffset;
            await rows.CreateAsync(row, journal.Keys).ConfigureAwait(false);
            stored = await rows.ReadAsync().ConfigureAwait(false);
        }

        _wasStored = true;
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
