using ShardedKv.Core.Entities;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Entities;

/// <summary>Announces the rows of one batch to the journal's index, in OutboxRows of persistence.proto.</summary>
internal sealed class OutboxWriter(IEntityRows rows, EntityBatch batch, PartitionLayout partition, int valueBytesMax)
{
    private const int StampField = 1;
    private const int PointersField = 2;
    private const int IdField = 1;
    private const int IsNewIdField = 7;

    private readonly List<Announced> _open = new(batch.Writes.Length);
    private OutboxLoad _load;
    private int _firstRow;

    /// <summary>Call it before the row is put. Each outbox row then follows exactly the rows that it announces, which
    /// the repair of the index after a restore relies on.</summary>
    /// <param name="pointer">Empty announces only the ID.</param>
    /// <param name="row">Counts the rows of all writes of the batch.</param>
    public void Announce(ReadOnlyMemory<byte> id, ReadOnlyMemory<byte> pointer, bool isNewId, int row)
    {
        var load = OutboxLoad.Of(id.Length, pointer.Length, StoredRows.TagsOf(pointer) ?? 0);
        if (_open.Count > 0 && (_load + load) is var both && (!both.Fits || both.Bytes > valueBytesMax))
        {
            EndRow();
        }

        _firstRow = _open.Count == 0 ? row : _firstRow;
        _open.Add(new(id, pointer, isNewId));
        _load += load;
    }

    /// <summary>Writes the partition's tip and the last outbox row, if anything was announced.</summary>
    public void End()
    {
        if (_open.Count > 0)
        {
            rows.Put(partition.Tip, default);
            EndRow();
        }
    }

    private void EndRow()
    {
        var value = new byte[WireWriter.SizeOfFixed64 + _open.Sum(static one => WireWriter.SizeOfMessage(one.Size))];
        var writer = new WireWriter(value);
        writer.Fixed64(StampField, batch.Stamp);
        foreach (var one in _open)
        {
            writer.Message(PointersField, one.Size);
            writer.Bytes(IdField, one.Id.Span);
            writer.Raw(one.Pointer.Span);
            writer.Number(IsNewIdField, one.IsNewId ? 1 : 0);
        }

        rows.Put(batch.OutboxKey(partition, _firstRow), value);
        _open.Clear();
        _load = default;
    }

    private readonly record struct Announced(ReadOnlyMemory<byte> Id, ReadOnlyMemory<byte> Pointer, bool IsNewId)
    {
        public int Size =>
            WireWriter.SizeOfBytes(Id.Length) + Pointer.Length + WireWriter.SizeOfNumber(IsNewId ? 1 : 0);
    }
}
