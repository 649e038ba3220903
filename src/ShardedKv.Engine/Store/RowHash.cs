using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ShardedKv.Engine.Store;

/// <summary>Computes the 64-bit hash of a row.</summary>
/// <remarks>The hashes are stored and are compared between nodes, so any change here is a change of format. They detect
/// faults and are not cryptographic, since an attacker who can write arbitrary rows already controls the
/// store.</remarks>
internal static class RowHash
{
    private const ulong Seed = 0x9E3779B97F4A7C15UL;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row) =>
        Combine(key, Fold(Seed ^ (ulong)row.Length, row));

    /// <summary>Hashes a row that consists of a header and a value, without joining them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static ulong Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> header, ReadOnlySpan<byte> value)
    {
        // The first bytes of the value complete the header's last word.
        var taken = Math.Min(-header.Length & (sizeof(ulong) - 1), value.Length);
        Span<byte> start = stackalloc byte[ValueRow.HeaderBytesMax + sizeof(ulong)];
        header.CopyTo(start);
        value[..taken].CopyTo(start[header.Length..]);
        var hash = Fold(Seed ^ (ulong)(header.Length + value.Length), start[..(header.Length + taken)]);
        return Combine(key, Fold(hash, value[taken..]));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Combine(ReadOnlySpan<byte> key, ulong row) =>
        Mix(Mix(Fold(Seed ^ (ulong)key.Length, key)) ^ BitOperations.RotateLeft(row, 17));

    // Optimized from its first call, for the same reason as the loop of Crc32C.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static ulong Fold(ulong hash, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            hash = BitOperations.RotateLeft(
                (hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes)) * 0xBF58476D1CE4E5B9UL, 29);
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (var b in bytes)
        {
            hash = (hash ^ b) * 0x94D049BB133111EBUL;
        }

        return hash;
    }

    // This is the finalizer of SplitMix64 (Steele, Lea, Flood 2014). It mixes all bits, so that patterns in the rows do
    // not weaken a sum of hashes.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }
}
