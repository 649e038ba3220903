using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Entities;

/// <summary>What an <see cref="EntityWrite"/> does. The numbers are part of the log format.</summary>
internal enum EntityChange
{
    /// <summary>Appends its rows of events.</summary>
    Events = 1,

    /// <summary>Stores its one row as a snapshot.</summary>
    Snapshot = 2,

    /// <summary>Raises the highest sequence number to that of its one row, which has no value.</summary>
    Highest = 3,

    /// <summary>Has no rows, and so only replaces the life. It alone creates no entity.</summary>
    Life = 4,
}

/// <summary>A row of events, or a snapshot.</summary>
/// <param name="Number">The sequence number of the last event, or of the snapshot.</param>
/// <param name="Value">An EventRow or a SnapshotRow of persistence.proto.</param>
internal readonly record struct EntityRow(long Number, ReadOnlyMemory<byte> Value)
{
    /// <summary>For events that are to be written: their RowPointer of persistence.proto, without the persistence ID.
    /// </summary>
    public ReadOnlyMemory<byte> Pointer { get; init; }

    /// <summary>For a row that is to be written: the ID of the upload that it refers to. Empty if there is none.
    /// </summary>
    public ReadOnlyMemory<byte> Blob { get; init; }

    public int Size => WireWriter.SizeOfNumber(Number) + WireWriter.SizeOfBytes(Value.Length)
        + WireWriter.SizeOfBytes(Pointer.Length) + WireWriter.SizeOfBytes(Blob.Length);

    public static EntityRow Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return new(fields.Number(1), fields.Bytes(2)) { Pointer = fields.Bytes(3), Blob = fields.Bytes(4) };
    }

    public void Write(ref WireWriter writer, int field)
    {
        writer.Message(field, Size);
        writer.Number(1, Number);
        writer.Bytes(2, Value.Span);
        writer.Bytes(3, Pointer.Span);
        writer.Bytes(4, Blob.Span);
    }
}

/// <summary>One entity's part of <see cref="WriteEntities"/>, which takes effect whole or not at all. It is an
/// EntityWriteMessage of log.proto.</summary>
/// <param name="Id">The persistence ID in UTF-8.</param>
/// <param name="Rows">Their numbers rise.</param>
internal sealed record EntityWrite(EntityChange Change, ReadOnlyMemory<byte> Id, EntityRow[] Rows)
{
    public const int IdBytesMax = 1024;
    public const int BlobIdBytes = 16;

    private const int FenceField = 6;
    private const int RowsField = 8;

    /// <summary>The highest sequence number that the writer knows of. Events are refused if a higher one is stored. A
    /// lower one is fine, because a snapshot may be ahead of the journal.</summary>
    public long Known { get; init; }

    /// <summary>The life that the entity gets if this write creates it or ends its life. 0 gives it none.</summary>
    public long Life { get; init; }

    /// <summary>The life that an import or an erasure replaces with <see cref="Life"/>. The write is refused if the
    /// entity has neither. Null leaves the life as it is.</summary>
    public long? Ends { get; init; }

    /// <summary>Null for a writer that has not recovered the entity.</summary>
    public EntityFence? Fence { get; init; }

    /// <summary>The upload of the stored snapshot with the same number, which is deleted with it. A move finds the
    /// changed keys from the log alone, so the write has to name it.</summary>
    public ReadOnlyMemory<byte> ReplacedBlob { get; init; }

    public int Size
    {
        get
        {
            var size = WireWriter.SizeOfNumber((long)Change) + WireWriter.SizeOfBytes(Id.Length)
                + WireWriter.SizeOfNumber(Known) + WireWriter.SizeOfNumber(Life)
                + WireWriter.SizeOfNumber((Ends + 1) ?? 0) + WireWriter.SizeOfBytes(ReplacedBlob.Length)
                + WireWriter.SizeOfBytes(Fence is null ? 0 : EntityFence.Bytes);
            foreach (ref readonly var row in Rows.AsSpan())
            {
                size += WireWriter.SizeOfMessage(row.Size);
            }

            return size;
        }
    }

    /// <exception cref="CoreFormatException">The bytes are no valid write.</exception>
    public static EntityWrite Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var change = (EntityChange)Math.Clamp(fields.Number(1), 0, int.MaxValue);
        var rows = WireReader.ReadAll(bytes, RowsField, EntityRow.Decode, WriteEntities.RowsMax);
        var write = new EntityWrite(change, fields.Bytes(2), rows)
        {
            Known = fields.Number(3),
            Life = fields.Number(4),
            Ends = fields.Has(5) ? fields.Number(5) - 1 : null,
            Fence = fields.Has(FenceField) ? EntityFence.Decode(fields.Bytes(FenceField).Span) : null,
            ReplacedBlob = fields.Bytes(7),
        };
        return write.IsValid() ? write : throw new CoreFormatException("a write of an entity is not valid");
    }

    public void Write(ref WireWriter writer, int field)
    {
        writer.Message(field, Size);
        writer.Number(1, (long)Change);
        writer.Bytes(2, Id.Span);
        writer.Number(3, Known);
        writer.Number(4, Life);
        writer.Number(5, (Ends + 1) ?? 0);
        if (Fence is { } fence)
        {
            writer.Message(FenceField, EntityFence.Bytes);
            fence.Write(writer.Take(EntityFence.Bytes));
        }

        writer.Bytes(7, ReplacedBlob.Span);
        foreach (ref readonly var row in Rows.AsSpan())
        {
            row.Write(ref writer, RowsField);
        }
    }

    /// <summary>The keys that it may write, apart from the tip and the outbox.</summary>
    public IEnumerable<byte[]> KeysIn(PartitionLayout partition)
    {
        yield return partition.Head(Id.Span);
        if (Ends is > 0 and var ended)
        {
            yield return partition.Ended(Id.Span, ended);
        }

        foreach (var row in Change is EntityChange.Events or EntityChange.Snapshot ? Rows : [])
        {
            yield return Change == EntityChange.Events
                ? partition.Events(Id.Span, row.Number)
                : partition.Snapshot(Id.Span, row.Number);
        }

        foreach (var blob in Rows.Select(row => row.Blob).Append(ReplacedBlob).Where(blob => !blob.IsEmpty))
        {
            yield return partition.Blob(blob.Span);
        }
    }

    private bool IsValid()
    {
        var before = Change == EntityChange.Events ? Known : Change == EntityChange.Highest ? Known - 1 : -1;
        foreach (ref readonly var row in Rows.AsSpan())
        {
            if (row.Number <= before || row.Blob.Length is not (0 or BlobIdBytes))
            {
                return false;
            }

            before = row.Number;
        }

        return Id.Length is > 0 and <= IdBytesMax && Known >= 0 && Life is 0 or >= EntityHead.LifeMin
            && ReplacedBlob.Length is 0 or BlobIdBytes
            && (Change, Rows.Length) is (EntityChange.Events, > 0) or (EntityChange.Life, 0)
                or (EntityChange.Snapshot or EntityChange.Highest, 1);
    }
}
