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
    public static ulong Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row) =>
        Mix(Mix(Fold(key)) ^ BitOperations.RotateLeft(Fold(row), 17));

    // Optimized from its first call, for the same reason as the loop of Crc32C.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static ulong Fold(ReadOnlySpan<byte> bytes)
    {
        var hash = 0x9E3779B97F4A7C15UL ^ (ulong)bytes.Length;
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
    private static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }
}
