using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Keys;

/// <summary>Keys that the store uses itself, for the parts of large values and for <see cref="PersistenceKeys"/>. A
/// listing shows them only if its range begins with this prefix, which no key of a user has.</summary>
internal static class ReservedKeys
{
    /// <summary>Of keys that are stored.</summary>
    public static ReadOnlySpan<byte> Prefix => [0x00, (byte)'s', (byte)'k', (byte)'v', 0x9E, 0x1B, 0x5D, 0xC4, 0x07, 0xF3, 0x62, 0xA8, 0x3F, 0xD1, 0x74, 0x2C];

    /// <summary>All of them lie in it.</summary>
    public static KeyRange Range { get; } = KeyRange.Prefix(Key.Of(Prefix.ToArray()));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Contains(ReadOnlySpan<byte> key) => key is [0x00, ..] && key.StartsWith(Prefix);
}
