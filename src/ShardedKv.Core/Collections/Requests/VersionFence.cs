using System.Buffers.Binary;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Collections;

/// <summary>The row in which a shard keeps the version of a collection's definition. This is part of the stored format.
/// </summary>
/// <remarks>A shard takes a value only if it was indexed by exactly that version, so a put need not read or lock the
/// definition. The version only rises. A fence is an ordinary key, so it moves and is backed up with its shard. After a
/// restore into other shards it is missing, which refuses all puts until one of them raises it.</remarks>
internal static class VersionFence
{
    private const byte TagStart = (byte)'{';

    /// <summary>Stands for <see cref="TagStart"/>, which would put all fences into one shard. UTF-8 has no such byte.
    /// </summary>
    private const byte HiddenTagStart = 0xFE;

    private static readonly byte[] Space = CollectionKeys.Space(".f"u8);

    /// <summary>A region sends this put on to every shard that can have values of the collection.</summary>
    public static Put RaiseAll(Key name, long version)
    {
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, version);
        return new(Key.Of(StartOf(name.Span, 0)), value);
    }

    public static KeyRange AllOf(Key name) => KeyRange.Prefix(Key.Of(StartOf(name.Span, 0)));

    public static bool IsKey(ReadOnlySpan<byte> key) => key.StartsWith(Space);

    /// <returns>The collection's name if this is the key of <see cref="RaiseAll"/>; otherwise null.</returns>
    public static Key? NameToRaise(Key key) =>
        BytesOfNameIn(key) is { } name && key.Span.Length == Space.Length + name.Length + 1 ? Key.Of(name) : null;

    /// <returns>The name of the collection whose fence this is; null for other keys.</returns>
    public static string? NameIn(Key key) => BytesOfNameIn(key) is { } name ? Encoding.UTF8.GetString(name) : null;

    /// <summary>The key ends with the lowest number that makes its hash fall into the shard's range.</summary>
    public static byte[] KeyIn(RoutingRange shard, ReadOnlySpan<byte> name)
    {
        var key = StartOf(name, sizeof(uint));
        var start = Crc32C.Of(key.AsSpan(..^sizeof(uint)));
        var end = key.AsSpan(^sizeof(uint)..);
        for (var number = 0u; number < uint.MaxValue; number++)
        {
            BinaryPrimitives.WriteUInt32BigEndian(end, number);
            if (shard.Contains(new RoutingKey(Crc32C.Continue(start, end))) && !end.Contains(TagStart))
            {
                break;
            }
        }

        return key;
    }

    /// <returns>0 if the bytes are no version.</returns>
    public static long VersionIn(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(value) : 0;

    private static byte[]? BytesOfNameIn(Key key)
    {
        if (!IsKey(key.Span) || key.Span[Space.Length..].IndexOf(CollectionKeys.NameEnd) is not (> 0 and var length))
        {
            return null;
        }

        var name = key.Span.Slice(Space.Length, length).ToArray();
        name.AsSpan().Replace(HiddenTagStart, TagStart);
        return name;
    }

    private static byte[] StartOf(ReadOnlySpan<byte> name, int room)
    {
        var key = new byte[Space.Length + name.Length + 1 + room];
        Space.CopyTo(key, 0);
        name.Replace(key.AsSpan(Space.Length, name.Length), TagStart, HiddenTagStart);
        key[Space.Length + name.Length] = CollectionKeys.NameEnd;
        return key;
    }
}
