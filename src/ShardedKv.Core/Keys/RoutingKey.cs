using System.Runtime.CompilerServices;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Keys;

/// <summary>The hash that selects a key's shard: the CRC-32C (Castagnoli) of the key or of its hash tag.</summary>
public readonly record struct RoutingKey(uint Value)
{
    /// <summary>Hashes the whole key.</summary>
    public static RoutingKey Of(ReadOnlySpan<byte> key) => new(Crc32C.Of(key));

    /// <summary>Hashes a key as a cluster with the given <paramref name="hashing"/> does.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static RoutingKey Of(ReadOnlySpan<byte> key, KeyHashing hashing) => Of(hashing == KeyHashing.Tag ? TagOf(key) : key);

    public override string ToString() => $"{Value:x8}";

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key)
    {
        var open = key.IndexOf((byte)'{');
        if (open < 0)
        {
            return key;
        }

        var rest = key[(open + 1)..];
        return rest.IndexOf((byte)'}') is var length and > 0 ? rest[..length] : key;
    }
}
