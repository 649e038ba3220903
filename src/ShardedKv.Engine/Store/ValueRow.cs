using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Store;

/// <summary>Encodes and decodes the row that stores a key's value.</summary>
/// <remarks>Format 1 is the format byte, the revision (8 bytes) and the value. Format 2 is for keys that expire, and
/// has the expiry time (8 bytes, in the shard's time) before the value. Numbers are big-endian.</remarks>
internal static class ValueRow
{
    private const byte Format = 1;
    private const byte ExpiringFormat = 2;
    private const int HeaderBytes = 9;
    private const int ExpiringHeaderBytes = 17;

    /// <summary>A prefix of this length holds the whole header, in either format.</summary>
    public const int HeaderBytesMax = ExpiringHeaderBytes;

    /// <summary>Encodes a row whose value is <paramref name="head"/> followed by <paramref name="tail"/>, with one
    /// allocation. The value is copied, so that the row does not keep a whole log entry in memory.</summary>
    /// <param name="expiry">Null if the key never expires.</param>
    public static byte[] Write(
        Revision revision, ReadOnlySpan<byte> head, ReadOnlySpan<byte> tail, LogTime? expiry = null)
    {
        var row = GC.AllocateUninitializedArray<byte>(HeaderBytesFor(expiry) + head.Length + tail.Length);
        var header = WriteHeader(row, revision, expiry);
        head.CopyTo(row.AsSpan(header));
        tail.CopyTo(row.AsSpan(header + head.Length));
        return row;
    }

    public static int HeaderBytesFor(LogTime? expiry) => expiry is null ? HeaderBytes : ExpiringHeaderBytes;

    /// <summary>The length of the headers of so many rows, of which some expire.</summary>
    public static long HeaderBytesFor(int rows, int expiring) =>
        ((long)(rows - expiring) * HeaderBytes) + ((long)expiring * ExpiringHeaderBytes);

    /// <returns>The length of the header, which the value must follow.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int WriteHeader(Span<byte> row, Revision revision, LogTime? expiry)
    {
        row[0] = expiry is null ? Format : ExpiringFormat;
        BinaryPrimitives.WriteInt64BigEndian(row[1..], revision.Value);
        if (expiry is { } time)
        {
            BinaryPrimitives.WriteInt64BigEndian(row[HeaderBytes..], time.UnixMilliseconds);
        }

        return HeaderBytesFor(expiry);
    }

    public static ReadOnlyMemory<byte> ValueOf(ReadOnlyMemory<byte> row) => row[HeaderOf(row.Span)..];

    public static ReadOnlySpan<byte> ValueIn(ReadOnlySpan<byte> row) => row[HeaderOf(row)..];

    public static Revision RevisionOf(ReadOnlyMemory<byte> row) => RevisionIn(row.Span);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Revision RevisionIn(ReadOnlySpan<byte> row)
    {
        HeaderOf(row);
        return new Revision(BinaryPrimitives.ReadInt64BigEndian(row[1..]));
    }

    /// <summary>Returns the shard time from which the key no longer exists, or null if it never expires.</summary>
    public static LogTime? ExpiryOf(ReadOnlyMemory<byte> row) => ExpiryIn(row.Span);

    /// <inheritdoc cref="ExpiryOf"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static LogTime? ExpiryIn(ReadOnlySpan<byte> row) =>
        row.Length >= ExpiringHeaderBytes && row[0] == ExpiringFormat
            ? new LogTime(BinaryPrimitives.ReadInt64BigEndian(row[HeaderBytes..]))
            : null;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int HeaderOf(ReadOnlySpan<byte> row)
    {
        var header = row.IsEmpty ? 0 : row[0] switch
        {
            Format => HeaderBytes,
            ExpiringFormat => ExpiringHeaderBytes,
            _ => 0,
        };
        return header > 0 && row.Length >= header
            ? header
            : throw new CoreFormatException("a stored value is not in format 1 or 2");
    }
}
