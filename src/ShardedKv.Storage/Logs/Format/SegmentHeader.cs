using System.Buffers.Binary;
using System.Globalization;
using ShardedKv.Core.Wire;

namespace ShardedKv.Storage.Logs.Format;

/// <summary>
/// The first sector of a segment file. Segments are numbered consecutively, and each header records where the previous
/// segment ends, so recovery detects a missing or truncated file.
/// </summary>
/// <param name="Log">The ID that the log got when it was created. It exposes files that belong to another log.</param>
/// <param name="First">The oldest segment that was still needed when this one was created. Older files can be
/// deleted.</param>
/// <param name="FirstBatch">The number of the first batch in this segment.</param>
/// <param name="PreviousEnd">The offset at which the previous segment's last batch ends, or 0 in the first
/// segment.</param>
internal sealed record SegmentHeader(Guid Log, long Number, long First, long FirstBatch, long PreviousEnd)
{
    public const int Bytes = 512;

    public const string Suffix = ".seg";

    private const ulong Magic = 0x0A0D_474F_4C56_4B53; // "SKVLOG\r\n"
    private const uint Version = 1;
    private const int CrcAt = Bytes - sizeof(uint);

    public static string NameOf(long number) => number.ToString("d16", CultureInfo.InvariantCulture) + Suffix;

    public static bool TryNumber(string name, out long number)
    {
        number = 0;
        return name.Length == 16 + Suffix.Length
            && name.EndsWith(Suffix, StringComparison.Ordinal)
            && long.TryParse(name.AsSpan(0, 16), NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Version);
        Log.TryWriteBytes(bytes.AsSpan(16));
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(32), Number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(40), First);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(48), FirstBatch);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(56), PreviousEnd);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(CrcAt), Crc32C.Of(bytes.AsSpan(0, CrcAt)));
        return bytes;
    }

    /// <exception cref="LogException">The header is damaged, or has an unknown format version.</exception>
    public static SegmentHeader Decode(ReadOnlySpan<byte> bytes, string path)
    {
        if (bytes.Length < Bytes || BinaryPrimitives.ReadUInt64LittleEndian(bytes) != Magic)
        {
            throw LogException.Damaged(path, 0, "a segment's header", "other data");
        }

        // The version is checked first, because another version may store the checksum elsewhere.
        var version = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        if (version != Version)
        {
            throw new LogException(
                LogFailure.UnknownFormat, path, $"it has format {version}, but this version reads format {Version}",
                "Run the version that wrote it");
        }

        var crc = Crc32C.Of(bytes[..CrcAt]);
        var stored = BinaryPrimitives.ReadUInt32LittleEndian(bytes[CrcAt..]);
        return crc == stored
            ? new SegmentHeader(
                new Guid(bytes.Slice(16, 16)),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[40..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[48..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[56..]))
            : throw LogException.Damaged(
                path, 0, $"a segment's header with checksum {stored:x8}", $"checksum {crc:x8}");
    }
}
