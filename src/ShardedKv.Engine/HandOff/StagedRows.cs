using System.Buffers;
using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Formats;
using ShardedKv.Core.HandOff;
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
    public static int SizeOf(ImmutableArray<StagedRow> rows) => rows.Sum(row => row.SizeInList);

    /// <summary>Writes all fields in the order of their numbers, as protobuf does.</summary>
    /// <param name="otherFields">The encoded message without its rows.</param>
    public static void Write(ref WireWriter writer, byte[] otherFields, int rowsField, ImmutableArray<StagedRow> rows)
    {
        var reader = new WireReader(otherFields);
        var rowsAt = 0;
        while (reader.TryReadTag(out var field, out var type) && field < rowsField)
        {
            reader.Skip(type);
            rowsAt = reader.Position;
        }

        writer.Raw(otherFields.AsSpan(..rowsAt));
        foreach (var row in rows)
        {
            writer.Message(rowsField, row.Size);
            row.Write(ref writer);
        }

        writer.Raw(otherFields.AsSpan(rowsAt..));
    }

    /// <returns>The message without its rows, and the rows as slices of <paramref name="bytes"/>.</returns>
    /// <exception cref="CoreFormatException">The bytes are damaged, or the rows are unsorted or too large.</exception>
    public static (T Message, ImmutableArray<StagedRow> Rows) Read<T>(
        MessageParser<T> parser, int rowsField, ReadOnlyMemory<byte> bytes)
        where T : IMessage<T>
    {
        var otherFields = new ArrayBufferWriter<byte>();
        var reader = new WireReader(bytes);
        var rows = ImmutableArray.CreateBuilder<StagedRow>(reader.Count(rowsField));
        var rowBytes = 0;
        for (var start = 0; reader.TryReadTag(out var field, out var type); start = reader.Position)
        {
            if (field == rowsField)
            {
                var encoded = reader.ReadBytes(type);
                rowBytes += WireWriter.SizeOfMessage(encoded.Length);
                Add(rows, StagedRow.Read(encoded), rowBytes);
            }
            else
            {
                reader.Skip(type);
                otherFields.Write(bytes.Span[start..reader.Position]);
            }
        }

        return (StrictParser.Parse(parser, otherFields.WrittenMemory), rows.MoveToImmutable());
    }

    /// <param name="bytes">The encoded size of all rows so far, including this one.</param>
    private static void Add(ImmutableArray<StagedRow>.Builder rows, StagedRow row, int bytes)
    {
        if (bytes > (rows.Count == 0 ? HandOffBounds.RowBytesMax : HandOffBounds.BulkChunkBytesMax))
        {
            throw new CoreFormatException(
                $"a batch of hand-off rows is too large: {rows.Count + 1} rows, {bytes} bytes");
        }

        if (rows.Count > 0 && rows[^1].Key.Span.SequenceCompareTo(row.Key.Span) >= 0)
        {
            throw new CoreFormatException("the rows of a hand-off are not in key order");
        }

        rows.Add(row);
    }
}
