using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Wire;

/// <summary>CRC-32C (Castagnoli, as in RFC 3720): finds damage, not malice.</summary>
internal static class Crc32C
{
    /// <summary>The processor's instruction takes three cycles, and can begin in each of them. So long inputs are
    /// summed in three lanes of this length at a time.</summary>
    private const int LaneBytes = 4096;

    // For each bit of a checksum, what becomes of it over one lane of zeros.
    private static readonly uint[] AfterLane =
        [.. Enumerable.Range(0, 32).Select(bit => Add(1u << bit, new byte[LaneBytes]))];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Add(uint.MaxValue, bytes);

    /// <summary>The checksum of two spans as if they were one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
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
        for (; bytes.Length >= 3 * LaneBytes; bytes = bytes[(3 * LaneBytes)..])
        {
            crc = AddLanes(crc, bytes[..(3 * LaneBytes)]);
        }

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

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint AddLanes(uint first, ReadOnlySpan<byte> lanes)
    {
        var (second, third) = (0u, 0u);
        for (var at = 0; at < LaneBytes; at += sizeof(ulong))
        {
            first = BitOperations.Crc32C(first, WordAt(lanes, at));
            second = BitOperations.Crc32C(second, WordAt(lanes, LaneBytes + at));
            third = BitOperations.Crc32C(third, WordAt(lanes, (2 * LaneBytes) + at));
        }

        return PassLane(PassLane(first) ^ second) ^ third;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong WordAt(ReadOnlySpan<byte> bytes, int at) =>
        BinaryPrimitives.ReadUInt64LittleEndian(bytes.Slice(at, sizeof(ulong)));

    /// <summary>The checksum is linear, so that of two lanes is the first one's after a lane of zeros, plus the second
    /// one's.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint PassLane(uint crc)
    {
        var passed = 0u;
        for (; crc != 0; crc &= crc - 1)
        {
            passed ^= AfterLane[BitOperations.TrailingZeroCount(crc)];
        }

        return passed;
    }
}
