using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>An upper bound on how much of a transaction some writes take.</summary>
internal readonly record struct TransactionSize(double Operations, long Bytes)
{
    /// <summary>The rest is for the partition's tip, the last outbox row and the encoding.</summary>
    private const int OperationsMax = Transaction.OperationsMax - 4;

    private const int BytesMax = Transaction.BytesMax * 3 / 4;
    private const int OperationBytes = 64;

    public bool Fits => Operations <= OperationsMax && Bytes <= BytesMax;

    public static TransactionSize operator +(TransactionSize left, TransactionSize right) =>
        new(left.Operations + right.Operations, left.Bytes + right.Bytes);

    public static TransactionSize Of(EntityKeys entity, List<PlannedRow> rows)
    {
        var keyBytes = entity.Head.Span.Length + OperationBytes;

        // The head is compared and written.
        var size = new TransactionSize(2, 2 * keyBytes);
        foreach (var (_, pointer, isBlob) in rows)
        {
            // Any two consecutive outbox rows together are more than full.
            size += new TransactionSize(2 * OutboxLoad.Of(pointer), pointer.CalculateSize());
            size += isBlob ? new(3, 3 * keyBytes) : new(1, keyBytes + pointer.Bytes + (4L * pointer.Count));
        }

        return size;
    }
}
