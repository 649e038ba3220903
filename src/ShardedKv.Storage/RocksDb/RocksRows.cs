using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.RocksDb;

/// <summary>The first byte of every key in a database.</summary>
internal enum KeySpace : byte
{
    /// <summary>The one row of <see cref="RocksState"/>.</summary>
    State,

    /// <summary>Every row of the store. A large value is represented by its first bytes and its length.</summary>
    Rows,

    /// <summary>Large values, which compaction moves to blob files and then does not rewrite.</summary>
    Large,
}

/// <summary>How a store's rows lie in its database.</summary>
/// <remarks>Large values have keys of their own, so that a listing of keys does not read them.</remarks>
internal static class RocksRows
{
    public const int LargeBytesMin = 32 * 1024;

    /// <summary>So much of a large value is also in its row.</summary>
    public const int HeadBytes = 32;

    private const byte WholeValue = 0;
    private const byte HeadOfValue = 1;

    public static bool IsLarge(int valueBytes) => valueBytes >= LargeBytesMin;

    public static byte[] Key(KeySpace space, ReadOnlySpan<byte> key) => [(byte)space, .. key];

    public static byte[] EndOf(KeySpace space) => [(byte)(space + 1)];

    /// <summary>The most that <see cref="Write"/> writes for a value of this length.</summary>
    public static int BytesMax(int valueBytes) => valueBytes + 1 + StoredRow.ChecksumBytes;

    /// <summary>Writes what <see cref="KeySpace.Rows"/> holds of a value: the value, or its head and its length (4
    /// bytes, little-endian), then a byte that says which, and then the checksum.</summary>
    /// <returns>The part of <paramref name="buffer"/> that was written.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Span<byte> Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Span<byte> buffer)
    {
        var isLarge = IsLarge(value.Length);
        var length = isLarge ? HeadBytes + sizeof(int) : value.Length;
        value[..length].CopyTo(buffer);
        if (isLarge)
        {
            BinaryPrimitives.WriteInt32LittleEndian(buffer[HeadBytes..], value.Length);
        }

        buffer[length] = isLarge ? HeadOfValue : WholeValue;
        var stored = buffer[..BytesMax(length)];
        StoredRow.Seal(key, stored);
        return stored;
    }

    /// <param name="valueBytes">The length of the whole value.</param>
    /// <returns>The value, or the head of a large one.</returns>
    /// <exception cref="StoreException">The row is damaged.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> Read(
        string path, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, out int valueBytes)
    {
        var row = StoredRow.Verified(path, key, stored);
        var isLarge = row[^1] == HeadOfValue;
        valueBytes = isLarge ? BinaryPrimitives.ReadInt32LittleEndian(row[HeadBytes..]) : row.Length - 1;
        return isLarge ? row[..HeadBytes] : row[..^1];
    }
}
