using System.Buffers.Binary;

namespace ShardedKv.Engine.Controller;

/// <summary>What a node asks replicas of g0.</summary>
/// <param name="Number">Its answer confirms for all who asked the node before it had this number.</param>
/// <param name="Known">The version that the node has, which need not be sent; 0: none.</param>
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
