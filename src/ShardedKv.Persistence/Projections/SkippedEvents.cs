using Google.Protobuf;
using ShardedKv.Core.Requests;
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
        if (earlier?.Rebuilds == stored.Row.Rebuilds)
        {
            return true;
        }

        var notes = await new ProjectionNotes(rows, stored).ListAsync().ConfigureAwait(false);
        var (error, failed) = notes.Stuck(await rows.SlicesAsync(stored).ConfigureAwait(false))
            .FirstOrDefault(stuck => stuck.Event?.Offset == offset);
        var count = new Scan(rows.Keys.Skips.All) { Content = ScanContent.Count };
        var refusal = failed is null
            ? $"is not stopped by an event at offset {offset}. Its status has the FailedOffset that can be skipped"
            : (await rows.Store.ExpectAsync<Scanned>(count).ConfigureAwait(false)).Count >= SkipsMax
                ? $"has skipped {SkipsMax} events, which is the limit. Let its handler ignore them, and rebuild it"
                : null;
        var skip = new SkipRow
        {
            Event = failed,
            Error = error ?? "",
            SkippedAt = DateTime.UtcNow.Ticks,
            Rebuilds = stored.Row.Rebuilds,
            WasHandled = earlier?.WasHandled
                ?? (failed is not null && ProjectionChanges.HadGot(stored.Row, failed.PersistenceId, offset, null)),
        };
        return refusal is null
            ? await rows.ReplaceAsync(stored, stored.Row, new Put(key, skip.ToByteArray())).ConfigureAwait(false)
            : throw new InvalidOperationException($"The projection '{rows.Keys.Name}' {refusal}.");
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
