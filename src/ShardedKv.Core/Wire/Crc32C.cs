using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Wire;

/// <summary>CRC-32C (Castagnoli, as in RFC 3720): finds damage, not malice.</summary>
internal static class Crc32C
{
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Add(uint.MaxValue, bytes);

    /// <summary>The checksum of two spans as if they were one.</summary>
    public static uint Of(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) => ~Add(Add(uint.MaxValue, first), second);

    /// <summary>The checksum of earlier bytes and these together.</summary>
    /// <param name="checksum">Of the earlier bytes; 0 if there were none.</param>
    public static uint Continue(uint checksum, ReadOnlySpan<byte> bytes) => ~Add(~checksum, bytes);

    public static uint Of(in ReadOnlySequence<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var part in bytes)
        {
            crc = Add(crc, part.Span);
        }

        return ~crc;
    }

    // A node that has just started would otherwise pass its first hundreds of MiB through unoptimized code.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (var b in bytes)
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return crc;
    }
}
