using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Queries;

/// <summary>Reads the events that pointers of the index name.</summary>
internal sealed class PointedEvents(StoreCalls store, JournalKeys keys)
{
    /// <summary>Well below what <see cref="GetMany"/> allows, in keys and in bytes of values.</summary>
    private const int RowsAtOnce = 1_000;

    private const int BytesAtOnce = 2 << 20;

    /// <summary>Yields the events in the order of the pointers, and leaves out those that have been deleted.</summary>
    /// <param name="tag">Only events with this tag are wanted; null for all.</param>
    public async IAsyncEnumerable<List<IndexedEvent>> ReadAsync(List<RowPointer> pointers, string? tag)
    {
        for (var first = 0; first < pointers.Count;)
        {
            var (end, bytes) = (first, 0L);
            while (end < pointers.Count && end - first < RowsAtOnce && bytes < BytesAtOnce)
            {
                bytes += pointers[end++].Bytes;
            }

            yield return await ReadSomeAsync(pointers[first..end], tag).ConfigureAwait(false);
            first = end;
        }
    }

    private async Task<List<IndexedEvent>> ReadSomeAsync(List<RowPointer> pointers, string? tag)
    {
        var entities = pointers.ConvertAll(pointer => keys.Of(pointer.PersistenceId));
        var rowKeys = pointers.Select((pointer, place) => entities[place].Events[pointer.LastSequenceNr]).ToArray();
        var rows = await store.GetManyAsync([.. rowKeys], needsSnapshot: false).ConfigureAwait(false);
        var events = new List<IndexedEvent>(pointers.Count);
        foreach (var (place, pointer) in pointers.Index())
        {
            // After a restore, the index may name a row that was lost and has been written again with other events.
            if (rows[place] is not { } found || EventRow.Parser.ParseFrom(found.Value.Span) is var row && row.Stamp != pointer.Stamp)
            {
                continue;
            }

            foreach (var numbered in await EventRows.EventsOfAsync(store, entities[place].Partition, rowKeys[place], row).ConfigureAwait(false))
            {
                if (tag is null || numbered.Event.Tags.Contains(tag))
                {
                    var offset = pointer.LastOffset - (pointer.LastSequenceNr - numbered.SequenceNr);
                    events.Add(new IndexedEvent(pointer.PersistenceId, numbered, offset));
                }
            }
        }

        return events;
    }
}
