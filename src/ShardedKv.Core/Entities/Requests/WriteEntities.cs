using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Entities;

/// <summary>Stores events and snapshots of any entities in one partition of a journal. Each write succeeds or fails by
/// itself. The reply is <see cref="EntitiesWritten"/>.</summary>
/// <remarks>The request carries each row once, and the shard derives the heads, the tip and the outbox. A write that
/// is stored already changes nothing and succeeds, so the request may be repeated without an ID.</remarks>
/// <param name="Key">The partition's <see cref="PartitionLayout.Tip"/>.</param>
/// <param name="Encoded">An <see cref="EntityBatch"/>.</param>
internal sealed record WriteEntities(Key Key, ReadOnlyMemory<byte> Encoded) : KvWrite(Key)
{
    /// <summary>The most writes in a request, and the most rows in all of them.</summary>
    public const int RowsMax = Transaction.OperationsMax;

    public const int BytesMax = Transaction.BytesMax;

    internal override RequestType Type => RequestTypes.WriteEntities;

    internal override Operands Operands => new(Encoded);

    internal override IEnumerable<Touch> OwnFootprint => KeysOf(Key.Memory, Encoded)
        .Select(key => Touch.OfKey(Key.TryOf(key, out var valid) ? valid : Key, Access.ReadWrite))
        .DefaultIfEmpty(Touch.OfKey(Key, Access.ReadWrite));

    /// <returns>Every key that such a request may write. There is none if it is malformed.</returns>
    public static IEnumerable<byte[]> KeysOf(ReadOnlyMemory<byte> tip, ReadOnlyMemory<byte> encoded) =>
        PartitionLayout.OfTip(tip) is { } partition && EntityBatch.TryDecode(encoded) is { } batch
            ? batch.Writes.SelectMany(write => write.KeysIn(partition))
                .Concat(Enumerable.Range(0, batch.Rows).Select(row => batch.OutboxKey(partition, row)))
                .Append(partition.Tip)
            : [];
}

/// <summary>The content of <see cref="WriteEntities"/>, which is an EntityBatchMessage of log.proto.</summary>
/// <param name="Stamp">When it was sent, in ticks. The index orders the partitions' events by that.</param>
/// <param name="Unique">A random number that separates its outbox rows from those of other processes.</param>
internal sealed record EntityBatch(long Stamp, long Unique, EntityWrite[] Writes)
{
    private const int WritesField = 3;

    public int Rows => Writes.Sum(static write => write.Rows.Length);

    /// <returns>Null if the bytes are no valid batch.</returns>
    public static EntityBatch? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var fields = new WireFields(bytes);
            var writes = WireReader.ReadAll(bytes, WritesField, EntityWrite.Decode, WriteEntities.RowsMax);
            var batch = new EntityBatch(fields.Number(1), fields.Number(2), writes);
            return batch.Rows <= WriteEntities.RowsMax ? batch : null;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    /// <summary>The key of the outbox row that begins with the pointer to one of the batch's rows. A batch that is
    /// applied again announces other rows, if any, and so replaces none of its earlier outbox rows.</summary>
    /// <param name="row">Counts the rows of all writes.</param>
    public byte[] OutboxKey(PartitionLayout partition, int row) => partition.Outbox(Stamp, unchecked(Unique + row));

    public byte[] Encode()
    {
        var bytes = GC.AllocateUninitializedArray<byte>(
            WireWriter.SizeOfNumber(Stamp) + WireWriter.SizeOfNumber(Unique)
            + Writes.Sum(static write => WireWriter.SizeOfMessage(write.Size)));
        var writer = new WireWriter(bytes);
        writer.Number(1, Stamp);
        writer.Number(2, Unique);
        foreach (var write in Writes)
        {
            write.Write(ref writer, WritesField);
        }

        return bytes;
    }
}
