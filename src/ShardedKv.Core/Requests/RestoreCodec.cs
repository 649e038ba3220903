using System.Buffers;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Requests;

/// <summary>A <see cref="Restore"/> as RestoreMessage of log.proto: from a client by itself, in the log within a group's command.</summary>
internal static class RestoreCodec
{
    /// <summary>The longest request: of one row that is as long as any can be.</summary>
    public const int BytesCeiling = Key.BytesMax + StoreLimits.ValueBytesCeiling + 256;

    /// <summary>The most that a request has besides its rows.</summary>
    internal const int HeadBytesMax = 128;

    private const int RowsField = 8;
    private const int FollowsField = 9;

    public static byte[] Encode(Restore restore)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(SizeOf(restore));
        var writer = new WireWriter(bytes);
        Write(ref writer, restore);
        return bytes;
    }

    /// <summary>What a row adds to the bytes of its request.</summary>
    public static int SizeOf(BackupRow row) => WireWriter.SizeOfMessage(row.Size);

    /// <summary>Keys and values are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">No such request, or one beyond its bounds.</exception>
    public static Restore Decode(ReadOnlyMemory<byte> bytes) => Decode(bytes, Restore.BytesMax);

    /// <inheritdoc cref="Decode(ReadOnlyMemory{byte})"/>
    /// <param name="bytesMax">The limit for a message with more than one row.</param>
    internal static Restore Decode(ReadOnlyMemory<byte> bytes, int bytesMax)
    {
        Guid? id = null;
        RestoreId? follows = null;
        var numbers = new long[RowsField];
        var otherFields = new ArrayBufferWriter<byte>();
        var rows = PackedRows.Read<BackupRow>(bytes, RowsField, otherFields);
        var reader = new WireReader(otherFields.WrittenMemory);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    id = reader.ReadId(type);
                    break;
                case FollowsField:
                    follows = new(reader.ReadId(type));
                    break;
                case >= 2 and < RowsField:
                    numbers[field] = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        var range = new RoutingRange(numbers[3], numbers[4]);
        if (id is not { } named || numbers.Any(number => number < 0) || numbers[2] > int.MaxValue
            || range.First >= range.End || range.End > RoutingRange.EndMax || numbers[5] > Restore.FloorMax
            || (bytesMax > Restore.BytesMax && numbers[6] > long.MaxValue - rows.Count))
        {
            throw new CoreFormatException("the bytes are not a valid part of a restore");
        }

        if (bytes.Length > (rows.Count > 1 ? bytesMax : BytesCeiling))
        {
            throw new CoreFormatException($"a part of a restore is too large: {rows.Count} rows, {bytes.Length} bytes");
        }

        return new Restore(
            new RestoreId(named), new ShardId((int)numbers[2]), range, new Revision(numbers[5]), numbers[6],
            numbers[7] != 0, [])
        { Packed = rows, Follows = follows };
    }

    internal static int SizeOf(Restore restore) =>
        WireWriter.SizeOfMessage(16) + WireWriter.SizeOfNumber(restore.Shard.Value)
        + WireWriter.SizeOfNumber(restore.Range.First) + WireWriter.SizeOfNumber(restore.Range.End)
        + WireWriter.SizeOfNumber(restore.Floor.Value) + WireWriter.SizeOfNumber(restore.After)
        + WireWriter.SizeOfNumber(restore.Overwrite ? 1 : 0) + restore.Packed.Size
        + (restore.Follows is null ? 0 : WireWriter.SizeOfMessage(16));

    internal static void Write(ref WireWriter writer, Restore restore)
    {
        writer.Id(1, restore.Id.Value);
        writer.Number(2, restore.Shard.Value);
        writer.Number(3, restore.Range.First);
        writer.Number(4, restore.Range.End);
        writer.Number(5, restore.Floor.Value);
        writer.Number(6, restore.After);
        writer.Number(7, restore.Overwrite ? 1 : 0);
        restore.Packed.Write(ref writer, RowsField);
        if (restore.Follows is { } earlier)
        {
            writer.Id(FollowsField, earlier.Value);
        }
    }
}
