using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Reconstructs outbox rows that were deleted although the index does not have them.</summary>
/// <remarks>That happens after a restore, if a backup without a cut copied the index earlier than the partition. The
/// events are all there, with the revisions that they were written at.</remarks>
internal static class OutboxRepair
{
    /// <returns>What was written after one revision and up to the other, ending with an item at that revision.
    /// </returns>
    public static async Task<List<OutboxItem>> RunAsync(
        StoreCalls store, JournalKeys keys, PartitionKeys partition, long after, long through)
    {
        var unlisted = await UnlistedIdsAsync(store, keys, partition, after, through).ConfigureAwait(false);
        var items = new List<OutboxItem>();
        await foreach (var rows in store.PagesAsync(new Scan(partition.EventRows)).ConfigureAwait(false))
        {
            foreach (var stored in rows.Where(stored => stored.Revision.Value > after))
            {
                var row = EventRow.Parser.ParseFrom(stored.Value.Span);
                var revision = row.FirstRevision > 0 ? row.FirstRevision : stored.Revision.Value;
                if (revision > after && revision <= through && !row.IsCopied
                    && await EventRows.EventsOfAsync(store, partition, stored.Key, row).ConfigureAwait(false) is [_, ..] events)
                {
                    var id = partition.IdOfEventRow(stored.Key);
                    var pointer = new RowPointer
                    {
                        PersistenceId = id,
                        LastSequenceNr = events[^1].SequenceNr,
                        Count = events.Length,
                        Stamp = row.Stamp,
                        Bytes = events.Sum(numbered => numbered.Event.CalculateSize()),
                        Tags = { events.SelectMany(numbered => numbered.Event.Tags).Distinct() },
                        IsNewId = unlisted.Remove(id),
                    };
                    items.Add(new OutboxItem(revision, new OutboxRow { Stamp = row.Stamp, Pointers = { pointer } }));
                }
            }
        }

        // These have no events left. They stay below the last item, so that an interrupted repair finds them again.
        items.AddRange(unlisted.Select(head => new OutboxItem(
            Math.Min(head.Value, through - 1),
            new OutboxRow { Pointers = { new RowPointer { PersistenceId = head.Key, IsNewId = true } } })));
        return [.. items.OrderBy(item => item.Revision), new OutboxItem(through, new OutboxRow())];
    }

    /// <summary>Finds the persistence IDs that are neither in the index nor on their way into it.</summary>
    /// <remarks>It reads in the direction in which an ID travels, so it cannot miss one that is being indexed.</remarks>
    /// <returns>The revision of each one's head.</returns>
    private static async Task<Dictionary<string, long>> UnlistedIdsAsync(
        StoreCalls store, JournalKeys keys, PartitionKeys partition, long after, long through)
    {
        var ids = new Dictionary<string, long>(StringComparer.Ordinal);
        await foreach (var heads in store.PagesAsync(new Scan(partition.Heads(""))).ConfigureAwait(false))
        {
            foreach (var head in heads.Where(head => head.Revision.Value > after))
            {
                ids[partition.IdOfHead(head.Key)] = head.Revision.Value;
            }
        }

        // A copy from another plugin announces the IDs of all partitions in the first one.
        foreach (var announcing in new[] { partition, keys.Partitions[0] }.Distinct())
        {
            await RemoveAsync(announcing.Outbox, row => announcing == partition && row.Revision.Value <= through
                ? []
                : OutboxRow.Parser.ParseFrom(row.Value.Span).Pointers.Where(pointer => pointer.IsNewId)).ConfigureAwait(false);
        }

        await RemoveAsync(keys.Index.Ids.All, page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers).ConfigureAwait(false);
        return ids;

        async Task RemoveAsync(KeyRange range, Func<ScannedRow, IEnumerable<RowPointer>> pointersOf)
        {
            await foreach (var rows in store.PagesAsync(new Scan(range)).ConfigureAwait(false))
            {
                foreach (var pointer in rows.SelectMany(pointersOf))
                {
                    ids.Remove(pointer.PersistenceId);
                }
            }
        }
    }
}
