using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Projections;

/// <summary>What a slice knows of a skipped event.</summary>
/// <param name="IsLeftOut">False if it was skipped before a rebuild. It is then tried again, and left out if it fails.
/// </param>
/// <param name="WasHandled">It was skipped in a rebuild, and had been handled before that.</param>
internal readonly record struct SkippedEvent(bool IsLeftOut, bool WasHandled);

/// <summary>The events that a projection was told to skip. The order to skip one is also its record.</summary>
internal sealed class SkippedEvents(ProjectionRows rows)
{
    /// <summary>Every slice holds the offsets of those ahead of it in memory.</summary>
    private const int SkipsMax = 100_000;

    /// <summary>So many rows with the longest errors fit into a transaction.</summary>
    private const int ChangedAtOnce = 200;

    public IAsyncEnumerable<SkipRow> ListAsync(long after = 0) => rows.Store
        .PagesAsync(new Scan(rows.Keys.Skips.Between(after + 1)))
        .SelectMany(page => page.Select(row => SkipRow.Parser.ParseFrom(row.Value.Span)));

    /// <returns>False if the projection has changed since it was read.</returns>
    /// <exception cref="InvalidOperationException">No slice is stuck at that event.</exception>
    public async Task<bool> AddAsync(StoredProjection stored, long offset)
    {
        var key = rows.Keys.Skips[offset];
        var found = await rows.Store.GetAsync(key).ConfigureAwait(false);
        var earlier = found is null ? null : SkipRow.Parser.ParseFrom(found.Value.Span);
        if (earlier?.Rebuilds >= stored.Row.Rebuilds)
        {
            return true;
        }

        var stop = (await rows.StopsAsync(stored).ConfigureAwait(false)).Find(one => one.Event?.Offset == offset);
        var failed = stop?.Event;

        // An event that the usual slice has handled stops only the rebuild, and the skip ends if that is cancelled.
        var row = stored.Next is { } next
            && (await rows.OfRebuild.StopsAsync(next).ConfigureAwait(false)).Exists(one => one.Event?.Offset == offset)
            ? next.Row
            : stored.Row;
        var count = new Scan(rows.Keys.Skips.All) { Content = ScanContent.Count };
        var refusal = failed is null
            ? $"is not stopped by an event at offset {offset}. Its status has the FailedOffset that can be skipped"
            : (await rows.Store.ExpectAsync<Scanned>(count).ConfigureAwait(false)).Count >= SkipsMax
                ? $"has skipped {SkipsMax} events, which is the limit. Let its handler ignore them, and rebuild it"
                : null;
        var skip = new SkipRow
        {
            Event = failed,
            Error = stop?.Error ?? "",
            SkippedAt = DateTime.UtcNow.Ticks,
            Rebuilds = row.Rebuilds,
            WasHandled = earlier?.WasHandled
                ?? (failed is not null && ProjectionChanges.HadGot(row, failed.PersistenceId, offset, null)),
        };
        return refusal is null
            ? await rows.ReplaceAsync(stored, stored.Row, new Put(key, skip.ToByteArray())).ConfigureAwait(false)
            : throw new InvalidOperationException($"The projection '{rows.Keys.Name}' {refusal}.");
    }

    /// <summary>Whether an event is left out without being tried.</summary>
    public async Task<bool> IsLeftOutAsync(StoredProjection stored, long offset) =>
        await ListAsync(offset - 1).FirstOrDefaultAsync().ConfigureAwait(false) is { } skip
        && skip.Event.Offset == offset && skip.Rebuilds == stored.Row.Rebuilds;

    /// <param name="change">Returns null to delete a row.</param>
    /// <exception cref="JobTakenOverException">The projection has changed since it was read.</exception>
    public async Task ChangeAsync(StoredProjection stored, Func<SkipRow, SkipRow?> change)
    {
        var writes = from skip in ListAsync()
                     let next = change(skip)
                     where !skip.Equals(next)
                     let key = rows.Keys.Skips[skip.Event.Offset]
                     select next is null ? (KvRequest)new Delete(key) : new Put(key, next.ToByteArray());
        await foreach (var some in writes.Chunk(ChangedAtOnce).ConfigureAwait(false))
        {
            _ = await rows.Store.CommitAsync([rows.Unchanged(stored)], some).ConfigureAwait(false)
                ? 0
                : throw new JobTakenOverException();
        }
    }

    public async Task EraseAsync(HashSet<string> persistenceIds)
    {
        var erased = ListAsync().Where(skip => persistenceIds.Contains(skip.Event.PersistenceId));
        await foreach (var skips in erased.Chunk(Transaction.OperationsMax).ConfigureAwait(false))
        {
            await rows.Store.CommitAsync([], skips.Select(skip => new Delete(rows.Keys.Skips[skip.Event.Offset])))
                .ConfigureAwait(false);
        }
    }
}
