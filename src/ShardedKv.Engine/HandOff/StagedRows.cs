using System.Buffers;
using Google.Protobuf;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.HandOff;

/// <summary>Writes and reads a hand-off command or message together with its rows.</summary>
/// <remarks>
/// The generated class handles every field except the rows. A chunk holds thousands of rows and is decoded on threads
/// that also serve clients. Generated code would copy each key and value and allocate several objects for each row.
/// </remarks>
internal static class StagedRows
{
    /// <summary>Writes all fields in the order of their numbers, as protobuf does.</summary>
    /// <param name="otherFields">The encoded message without its rows.</param>
    public static void Write(ref WireWriter writer, byte[] otherFields, int rowsField, PackedRows rows)
    {
        var reader = new WireReader(otherFields);
        var rowsAt = 0;
        while (reader.TryReadTag(out var field, out var type) && field < rowsField)
        {
            reader.Skip(type);
            rowsAt = reader.Position;
        }

        writer.Raw(otherFields.AsSpan(..rowsAt));
        rows.Write(ref writer, rowsField);
        writer.Raw(otherFields.AsSpan(rowsAt..));
    }

    /// <returns>The message without its rows, and the rows as slices of <paramref name="bytes"/>.</returns>
    /// <exception cref="CoreFormatException">The bytes are damaged, or the rows are unsorted or too large.</exception>
    public static (T Message, PackedRows Rows) Read<T>(
        MessageParser<T> parser, int rowsField, ReadOnlyMemory<byte> bytes)
        where T : IMessage<T>
    {
        var otherFields = new ArrayBufferWriter<byte>();
        var rows = PackedRows.Read<StagedRow>(bytes, rowsField, otherFields);
        if (rows.Size > (rows.Count == 1 ? HandOffBounds.RowBytesMax : HandOffBounds.BulkChunkBytesMax))
        {
            throw new CoreFormatException(
                $"a batch of hand-off rows is too large: {rows.Count} rows, {rows.Size} bytes");
        }

        return rows.KeysAscend()
            ? (StrictParser.Parse(parser, otherFields.WrittenMemory), rows)
            : throw new CoreFormatException("the rows of a hand-off are not in key order");
    }
}
