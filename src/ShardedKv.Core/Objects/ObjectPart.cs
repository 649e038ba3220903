using System.Buffers.Binary;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Objects;

/// <summary>A part as it is stored: its bytes, and behind them their CRC-32C.</summary>
internal static class ObjectPart
{
    public const int SumBytes = sizeof(uint);

    public static byte[] Seal(ReadOnlySpan<byte> bytes)
    {
        var part = GC.AllocateUninitializedArray<byte>(bytes.Length + SumBytes);
        bytes.CopyTo(part);
        BinaryPrimitives.WriteUInt32BigEndian(part.AsSpan(bytes.Length), Crc32C.Of(bytes));
        return part;
    }

    /// <returns>Null: it is damaged.</returns>
    public static ReadOnlyMemory<byte>? Open(ReadOnlyMemory<byte> stored) =>
        stored.Length > SumBytes && BinaryPrimitives.ReadUInt32BigEndian(stored.Span[^SumBytes..]) == Crc32C.Of(stored.Span[..^SumBytes])
            ? stored[..^SumBytes]
            : default(ReadOnlyMemory<byte>?);
}
