using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;

namespace ShardedKv.Persistence.Queries;

/// <summary>Refuses an offset that the journal has never given out, because a query that started there would skip
/// events.</summary>
internal static class OffsetCheck
{
    /// <exception cref="KvPersistenceException">The journal has not given the offset out.</exception>
    public static async Task RunAsync(StoreCalls store, JournalKeys keys, IndexInterest interest, long offset)
    {
        if (await FaultOfAsync(store, keys, interest, offset).ConfigureAwait(false) is { } evidence)
        {
            throw Refusal(offset, evidence);
        }
    }

    /// <returns>What shows that the journal has not given the offset out; null if it has.</returns>
    public static async Task<string?> FaultOfAsync(
        StoreCalls store, JournalKeys keys, IndexInterest? interest, long offset)
    {
        if (offset <= 0)
        {
            return null;
        }

        var (state, _) = await IndexProgress.StateAsync(store, keys).ConfigureAwait(false);
        if (offset > state.LastOffset)
        {
            // The caller may have counted events that are stored and still wait for their offsets.
            state = await IndexProgress.CurrentAsync(store, keys, interest).ConfigureAwait(false);
        }

        if (offset > state.LastOffset)
        {
            return $"its highest offset is {state.LastOffset}";
        }

        var jump = state.Jumps.FirstOrDefault(one => one.From < offset && offset <= one.To);
        var isPassedOver = jump is not null
            ? offset < jump.To
            : state.LastOffset >= IndexProgress.RevisionJumpMin
                && await WasPassedOverAsync(store, keys, offset).ConfigureAwait(false);
        return isPassedOver ? "its offsets jumped over that number after a restore or a recovery" : null;
    }

    /// <summary>Looks for a jump of the offsets of which the stored index has no record.</summary>
    /// <remarks>Deleted events also leave gaps in the index, and their offsets stay valid. So a gap proves nothing in a
    /// journal that has deleted events. The offset just before an event is valid, because its first parts have it if an
    /// adapter splits it.</remarks>
    private static async Task<bool> WasPassedOverAsync(StoreCalls store, JournalKeys keys, long offset)
    {
        var scan = new Scan(keys.Index.AllEvents.Between(offset)) { Limit = 1 };
        var pages = await store.PagesAsync(scan).FirstOrDefaultAsync(rows => !rows.IsEmpty).ConfigureAwait(false);
        if (!pages.IsDefault && IndexPage.Parser.ParseFrom(pages[0].Value.Span).Pointers is [var first, ..]
            && first.LastOffset - first.Count <= offset)
        {
            return false;
        }

        var deletions = await store.GetManyAsync([.. keys.Partitions.Select(partition => partition.LastDeletion)])
            .ConfigureAwait(false);
        return Array.TrueForAll(deletions, deletion => deletion is null);
    }

    private static KvPersistenceException Refusal(long offset, string evidence) => new(
        $"This journal has never given out the offset {offset}: {evidence}. The offset comes from another journal, or "
        + "from before this one was restored or copied. Begin a query again from Offset.NoOffset(). Rebuild a "
        + "projection, after you have corrected its StartsAfter if it has one.");
}
