using System.Buffers.Binary;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Store;

/// <summary>A value's row: format byte 1, revision (8 bytes, big-endian), the value. That of a key that expires has format byte 2 and, before the value, when: in
/// its shard's time (8 bytes, big-endian).</summary>
internal static class ValueRow
{
    private const byte Format = 1;
    private const byte ExpiringFormat = 2;
    private const int HeaderBytes = 9;
    private const int ExpiringHeaderBytes = 17;

    /// <summary>So much of a row says all but the value, whatever its format.</summary>
    public const int HeaderBytesMax = ExpiringHeaderBytes;

    /// <summary>One allocation; the value's bytes are copied once, so that the row does not keep a whole entry alive.</summary>
    /// <param name="expiry">Null: never.</param>
    public static byte[] Write(Revision revision, ReadOnlySpan<byte> head, ReadOnlySpan<byte> tail, LogTime? expiry = null)
    {
        var header = expiry is null ? HeaderBytes : ExpiringHeaderBytes;
        var row = GC.AllocateUninitializedArray<byte>(header + head.Length + tail.Length);
        row[0] = expiry is null ? Format : ExpiringFormat;
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(1), revision.Value);
        if (expiry is { } time)
        {
            BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(HeaderBytes), time.UnixMilliseconds);
        }

        head.CopyTo(row.AsSpan(header));
        tail.CopyTo(row.AsSpan(header + head.Length));
        return row;
    }

    public static ReadOnlyMemory<byte> ValueOf(ReadOnlyMemory<byte> row) => row[HeaderOf(row)..];

    public static Revision RevisionOf(ReadOnlyMemory<byte> row)
    {
        HeaderOf(row);
        return new Revision(BinaryPrimitives.ReadInt64BigEndian(row.Span[1..]));
    }

    /// <summary>In its shard's time: from then on there is no such key. Null: never.</summary>
    public static LogTime? ExpiryOf(ReadOnlyMemory<byte> row) => row.Length >= ExpiringHeaderBytes && row.Span[0] == ExpiringFormat
        ? new LogTime(BinaryPrimitives.ReadInt64BigEndian(row.Span[HeaderBytes..]))
        : null;

    private static int HeaderOf(ReadOnlyMemory<byte> row)
    {
        var header = row.IsEmpty ? 0 : row.Span[0] switch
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
