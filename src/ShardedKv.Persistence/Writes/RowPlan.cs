using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>A row that is to be written.</summary>
/// <param name="Pointer">It lacks the persistence ID, which the shard adds.</param>
/// <param name="IsBlob">Whether the events are uploaded before the write, instead of being part of it.</param>
internal sealed record PlannedRow(EventList Events, RowPointer Pointer, bool IsBlob);

/// <summary>Divides the events of one atomic write into rows that one request can commit.</summary>
internal static class RowPlan
{
    /// <summary>The most that one atomic write may hold.</summary>
    public const long WriteBytesMax = 1L << 30;

    /// <summary>A query by tag reads whole rows, so they are kept small.</summary>
    private const int RowBytes = 32 << 10;

    private const int InlineTotalMax = 1 << 20;
    private const int BlobBytesMin = 1 << 20;
    private const int BlobsWanted = 200;

    /// <param name="events">With rising numbers.</param>
    /// <returns>Null if one request cannot commit them.</returns>
    public static List<PlannedRow>? Of(EntityKeys entity, IReadOnlyList<NumberedEvent> events, int inlineBytesMax)
    {
        var (sizes, total) = (new int[events.Count], 0L);
        for (var at = 0; at < sizes.Length; at++)
        {
            total += sizes[at] = events[at].Event.CalculateSize();
        }

        if (total > WriteBytesMax)
        {
            return null;
        }

        var rows = total <= InlineTotalMax
            ? Cut(events, sizes, RowBytes, inlineBytesMax)
            : Cut(events, sizes, Math.Max(BlobBytesMin, total / BlobsWanted), RowBytes / 8);
        return WriteSize.Of(entity, rows).Fits ? rows : null;
    }

    private static List<PlannedRow> Cut(
        IReadOnlyList<NumberedEvent> events, int[] sizes, long rowBytes, int inlineBytesMax)
    {
        var rows = new List<PlannedRow>(1);
        for (var at = 0; at < events.Count;)
        {
            var list = new EventList();
            var pointer = new RowPointer { Stamp = Stamps.Next() };
            do
            {
                var (number, stored) = events[at];
                list.Events.Add(stored);
                pointer.LastSequenceNr = number;
                pointer.Count++;
                pointer.Bytes += sizes[at];
                if (stored.Tags.Count > 0)
                {
                    pointer.Tags.Add([.. stored.Tags.Where(tag => !pointer.Tags.Contains(tag))]);
                }
            }
            while (++at < events.Count && events[at].SequenceNr == pointer.LastSequenceNr + 1
                && (long)pointer.Bytes + sizes[at] <= rowBytes
                && pointer.Tags.Count + events[at].Event.Tags.Count <= Payloads.TagsMax);

            rows.Add(new PlannedRow(list, pointer, IsBlob: pointer.Bytes > inlineBytesMax));
        }

        return rows;
    }
}
