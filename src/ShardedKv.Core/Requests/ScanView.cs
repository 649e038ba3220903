using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>What the rows of a <see cref="Scan"/> stand for. The numbers are sent between nodes.</summary>
internal enum ScanView
{
    Keys = 0,

    /// <summary>Keys, each with a <see cref="ListedSize"/> as its value.</summary>
    Sizes = 1,

    /// <summary>Locks that are held, each with its token's number as its revision and a <see cref="ListedLock"/> as its
    /// value.</summary>
    Locks = 2,
}

/// <param name="Bytes">The length of the value, also if it is stored in parts.</param>
internal readonly record struct ListedSize(long Bytes, ShardId Shard)
{
    public static ListedSize Decode(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadInt64BigEndian(bytes),
        new ShardId(BinaryPrimitives.ReadInt32BigEndian(bytes[sizeof(long)..])));

    public byte[] Encode()
    {
        var bytes = new byte[sizeof(long) + sizeof(int)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, Bytes);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(sizeof(long)), Shard.Value);
        return bytes;
    }
}

/// <summary>A lock in a listing. It is sent as JSON, so that other versions skip what they do not know.</summary>
/// <param name="Waiting">The number of waiters. <paramref name="Waiters"/> has the first few of them.</param>
internal sealed record ListedLock(LockClient Holder, bool IsRevoked, int Waiting, LockClient[] Waiters)
{
    public const int WaitersMax = 10;

    public static ListedLock Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, ListedLockContext.Default.ListedLock)!;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, ListedLockContext.Default.ListedLock);
}

/// <summary>A holder or a waiter. Both members are null if it asked through an older version.</summary>
/// <param name="Milliseconds">How long it has held the lock, or waited for it.</param>
internal sealed record LockClient(string? Label, long? Milliseconds);

[JsonSerializable(typeof(ListedLock))]
internal sealed partial class ListedLockContext : JsonSerializerContext;
