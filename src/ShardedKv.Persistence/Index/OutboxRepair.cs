using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Reconstructs outbox rows that were deleted although the index does not have them.</summary>
/// <remarks>That happens after a restore, if the backup copied the index earlier than the partition. The events are all
/// there, with the revisions that they were written at.</remarks>
internal static class OutboxRepair
{
    /// <returns>What was written after one revision and up to the other, ending with an item at that revision.
    /// </returns>
    public static async Task<List<OutboxItem>> RunAsync(StoreCalls store, PartitionKeys partition, long after, long through)
    {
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
                    var pointer = new RowPointer
                    {
                        PersistenceId = partition.IdOfEventRow(stored.Key),
                        LastSequenceNr = events[^1].SequenceNr,
                        Count = events.Length,
                        Stamp = row.Stamp,
                        Bytes = events.Sum(numbered => numbered.Event.CalculateSize()),
                        Tags = { events.SelectMany(numbered => numbered.Event.Tags).Distinct() },
                        IsNewId = events[0].SequenceNr == 1,
                    };
                    items.Add(new OutboxItem(revision, new OutboxRow { Stamp = row.Stamp, Pointers = { pointer } }, null));
                }
            }
        }

        return [.. items.OrderBy(item => item.Revision), new OutboxItem(through, new OutboxRow(), null)];
    }
}
