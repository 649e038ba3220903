using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Wire;

namespace ShardedKv.Storage.Files;

/// <summary>A value as it is stored: the value, then CRC-32C of key and value, little-endian. The checksum stays with
/// the row while an engine copies it from page to page or from file to file.</summary>
internal static class StoredRow
{
    public const int ChecksumBytes = sizeof(uint);

    public static void Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Span<byte> stored)
    {
        value.CopyTo(stored);
        Seal(key, stored[..(value.Length + ChecksumBytes)]);
    }

    /// <param name="stored">The value, followed by room for the checksum.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Seal(ReadOnlySpan<byte> key, Span<byte> stored) =>
        BinaryPrimitives.WriteUInt32LittleEndian(stored[^ChecksumBytes..], Crc32C.Of(key, stored[..^ChecksumBytes]));

    public static byte[] Read(string path, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored) =>
        Verified(path, key, stored).ToArray();

    /// <returns>The value, as a part of <paramref name="stored"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Verified(string path, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        var length = stored.Length - ChecksumBytes;
        if (length < 0
            || BinaryPrimitives.ReadUInt32LittleEndian(stored[length..]) != Crc32C.Of(key, stored[..length]))
        {
            throw Damaged(path, key);
        }

        return stored[..length];
    }

    private static StoreException Damaged(string path, ReadOnlySpan<byte> key) =>
        StoreException.Damaged(path, $"The row of key {Convert.ToHexString(key)} fails its checksum");
}
