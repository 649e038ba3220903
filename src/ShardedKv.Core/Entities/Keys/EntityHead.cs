using System.Buffers.Binary;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Entities;

/// <summary>The row that every entity has, from its first event or snapshot until its erasure.</summary>
/// <param name="Life">A random number that an erasure or an import replaces. It is 0 for an entity that was created
/// below the feature level of lives.</param>
/// <param name="Highest">The highest sequence number, which is 0 if there are only snapshots.</param>
internal readonly record struct EntityHead(long Life, long Highest)
{
    /// <summary>Lives begin here, above every sequence number that an entity can reach.</summary>
    public const long LifeMin = 1L << 62;

    /// <summary>The lives from here on are those that a repair gives an entity while it works.</summary>
    public const long HeldMin = long.MaxValue - uint.MaxValue;

    /// <summary>A head with a life has two numbers. The sequence number always comes last.</summary>
    private const int BytesWithLife = 2 * sizeof(long);

    /// <summary>Whether an erasure or an import has begun and not ended, so that no actor may recover.</summary>
    public bool IsHeld => Life >= HeldMin;

    /// <returns>Null if the value is no head.</returns>
    public static EntityHead? Decode(ReadOnlySpan<byte> value) => value.Length is sizeof(long) or BytesWithLife
        ? new(
            value.Length == BytesWithLife ? BinaryPrimitives.ReadInt64BigEndian(value) : 0,
            BinaryPrimitives.ReadInt64BigEndian(value[^sizeof(long)..]))
        : null;

    /// <summary>Whether this is the key of any entity's head.</summary>
    public static bool IsKey(ReadOnlySpan<byte> key) =>
        ReservedKeys.Contains(key)
        && key[ReservedKeys.Prefix.Length..] is [PersistenceKeys.Watchable, not (byte)'.', .. var rest]
        && rest[(rest.IndexOf((byte)'}') + 1)..] is [(byte)'h', _, ..];

    /// <summary>Whether a row is a head that a cluster below the feature level of lives could not use.</summary>
    public static bool HasLife(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        value.Length == BytesWithLife && IsKey(key);

    public byte[] Encode()
    {
        var value = new byte[Life == 0 ? sizeof(long) : BytesWithLife];
        BinaryPrimitives.WriteInt64BigEndian(value, Life);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(value.Length - sizeof(long)), Highest);
        return value;
    }
}
