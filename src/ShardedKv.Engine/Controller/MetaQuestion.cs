using System.Buffers.Binary;

namespace ShardedKv.Engine.Controller;

/// <summary>A node's request for a linearizable read of g0's state.</summary>
/// <param name="Number">Identifies the request. Its answer serves all callers that arrived before it was sent.</param>
/// <param name="Known">The version that the node already has, which the answer may omit, or 0 if it has none.</param>
internal readonly record struct MetaQuestion(long Number, long Known)
{
    /// <exception cref="ArgumentException">There are too few bytes.</exception>
    public static MetaQuestion Decode(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..]));

    public byte[] Encode()
    {
        var bytes = new byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, Number);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(sizeof(long)), Known);
        return bytes;
    }
}
