using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Entities;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>An upper bound on what some writes take as a transaction, which is more than they take as
/// <see cref="WriteEntities"/>.</summary>
internal readonly record struct WriteSize(double Operations, long Bytes)
{
    /// <summary>The rest is for the partition's tip, the last outbox row and the encoding.</summary>
    private const int OperationsMax = Transaction.OperationsMax - 4;

    private const int BytesMax = Transaction.BytesMax * 3 / 4;
    private const int OperationBytes = 64;

    /// <summary>The head, a mark and a row that is stored already are each compared, and may be written.</summary>
    private const int OperationsOfEntity = 5;

    public bool Fits => Operations <= OperationsMax && Bytes <= BytesMax;

    public static WriteSize operator +(WriteSize left, WriteSize right) =>
        new(left.Operations + right.Operations, left.Bytes + right.Bytes);

    public static WriteSize Of(EntityKeys entity, List<PlannedRow> rows)
    {
        var size = OfEntity(entity);
        foreach (var (_, pointer, isBlob) in rows)
        {
            var valueBytes = isBlob ? 0 : pointer.Bytes + (4L * pointer.Count);
            size += OfRow(entity, pointer.CalculateSize(), pointer.Tags.Count, valueBytes, isBlob);
        }

        return size;
    }

    /// <summary>Of a write that has no events.</summary>
    public static WriteSize Of(EntityKeys entity, EntityRow row) =>
        OfEntity(entity) + OfRow(entity, pointerBytes: 0, tags: 0, row.Value.Length, !row.Blob.IsEmpty);

    private static int KeyBytesOf(EntityKeys entity) => entity.Head.Span.Length + OperationBytes;

    private static WriteSize OfEntity(EntityKeys entity) =>
        new(OperationsOfEntity, OperationsOfEntity * KeyBytesOf(entity));

    private static WriteSize OfRow(EntityKeys entity, int pointerBytes, int tags, long valueBytes, bool isBlob)
    {
        // Any two consecutive outbox rows together are more than full.
        var (load, operations) = (OutboxLoad.Of(entity.IdBytes.Length, pointerBytes, tags), isBlob ? 3 : 1);
        return new((2 * load.Share) + operations, load.Bytes + (operations * KeyBytesOf(entity)) + valueBytes);
    }
}
