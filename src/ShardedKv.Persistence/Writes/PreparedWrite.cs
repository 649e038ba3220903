using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <param name="Blob">The key of the uploaded events, or null if they are in <paramref name="Value"/>.</param>
internal sealed record PreparedRow(Key Key, byte[] Value, RowPointer Pointer, Key? Blob);

/// <summary>Events of one persistence ID that are ready for a transaction.</summary>
internal sealed record PreparedWrite(EntityKeys Entity, PreparedRow[] Rows, TransactionSize Size)
{
    public long Last => Rows[^1].Pointer.LastSequenceNr;

    public long First => Rows[0].Pointer.LastSequenceNr - Rows[0].Pointer.Count + 1;

    /// <summary>Encodes the rows, and uploads those that are blobs.</summary>
    public static async ValueTask<PreparedWrite> OfAsync(
        StoreCalls store, EntityKeys entity, List<PlannedRow> plan, bool isCopied = false)
    {
        var rows = new PreparedRow[plan.Count];
        for (var place = 0; place < rows.Length; place++)
        {
            var (events, pointer, isBlob) = plan[place];
            var row = new EventRow { Stamp = pointer.Stamp, IsCopied = isCopied };
            var blob = await FillAsync(store, entity, row, events, isBlob).ConfigureAwait(false);
            rows[place] = new PreparedRow(entity.Events[pointer.LastSequenceNr], row.ToByteArray(), pointer, blob);
        }

        return new PreparedWrite(entity, rows, TransactionSize.Of(entity, plan));
    }

    /// <summary>Puts events into a row, or uploads them and has the row refer to them.</summary>
    /// <returns>The key of the upload, if there was one.</returns>
    public static async ValueTask<Key?> FillAsync(
        StoreCalls store, EntityKeys entity, EventRow row, EventList events, bool isBlob)
    {
        if (!isBlob)
        {
            row.Inline = events;
            return null;
        }

        row.Blob = await Blobs.UploadAsync(store, entity.Partition, events.ToByteArray()).ConfigureAwait(false);
        return entity.Partition.Blob(row.Blob.Span);
    }
}
