using System.Buffers.Binary;
using ShardedKv.Core.Wire;

namespace ShardedKv.Storage.Logs.Format;

/// <summary>
/// Defines the layout of a record: its length, a CRC-32C, its kind, the number of its persistence id in this segment, a
/// sequence number and the payload.
/// </summary>
/// <remarks>
/// The checksum also covers the segment number and the offset, so a misdirected write or stale data from a deleted file
/// fails the check.
/// </remarks>
internal static class RecordFrame
{
    public const int HeaderBytes = 24;

    private const int CrcFrom = 8;

    /// <summary>Writes the header and checksum in front of a payload that is already in the buffer.</summary>
    /// <param name="record">The whole record, from its header to the end of its payload.</param>
    public static void Seal(Span<byte> record, RecordKind kind, int stream, long sequence, long segment, long offset)
    {
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length);
        BinaryPrimitives.WriteInt32LittleEndian(record[8..], (int)kind);
        BinaryPrimitives.WriteInt32LittleEndian(record[12..], stream);
        BinaryPrimitives.WriteInt64LittleEndian(record[16..], sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(record[4..], CrcOf(record, segment, offset));
    }

    /// <summary>Checks and decodes the record at the start of <paramref name="bytes"/>.</summary>
    /// <returns>Null if the record is intact, or else a description of the damage.</returns>
    public static string? Read(ReadOnlySpan<byte> bytes, long segment, long offset, out Record record)
    {
        record = default;
        if (bytes.Length < HeaderBytes)
        {
            return $"{bytes.Length} bytes left";
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (length < HeaderBytes || length > bytes.Length)
        {
            return $"a record of {length} bytes";
        }

        var stored = BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]);
        var crc = CrcOf(bytes[..length], segment, offset);
        if (crc != stored)
        {
            return $"a record with checksum {crc:x8} instead of {stored:x8}";
        }

        record = new Record(
            (RecordKind)BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
            length);
        return null;
    }

    public static ReadOnlySpan<byte> Payload(ReadOnlySpan<byte> bytes, Record record) =>
        bytes[HeaderBytes..record.Length];

    private static uint CrcOf(ReadOnlySpan<byte> record, long segment, long offset)
    {
        Span<byte> place = stackalloc byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(place, segment);
        BinaryPrimitives.WriteInt64LittleEndian(place[8..], offset);
        BinaryPrimitives.WriteInt64LittleEndian(place[16..], record.Length);
        return Crc32C.Of(place, record[CrcFrom..]);
    }
}
