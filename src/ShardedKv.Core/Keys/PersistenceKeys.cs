namespace ShardedKv.Core.Keys;

/// <summary>The reserved keys in which the Akka.Persistence plugin keeps its data.</summary>
/// <remarks>Only transactions change them. Like all reserved keys, they are part of backups, and listings and range
/// deletes pass over them.</remarks>
internal static class PersistenceKeys
{
    /// <summary>Follows <see cref="ReservedKeys.Prefix"/> in keys that cannot be watched.</summary>
    public const byte Stored = (byte)'j';

    /// <summary>Follows <see cref="ReservedKeys.Prefix"/> in keys that a watch reports if its range begins among
    /// them.</summary>
    public const byte Watchable = (byte)'w';

    /// <summary>Follows <see cref="ReservedKeys.Prefix"/> in the keys of large values, which uploads write.</summary>
    public const byte Uploaded = (byte)'u';

    public static bool IsProtected(ReadOnlySpan<byte> key) => KindOf(key) is Stored or Watchable;

    public static bool IsWatchable(ReadOnlySpan<byte> key) => KindOf(key) == Watchable;

    public static bool AreWatchedBy(KeyRange range) => range.From is { } from && IsWatchable(from.Span);

    private static int KindOf(ReadOnlySpan<byte> key) =>
        key.Length > ReservedKeys.Prefix.Length && ReservedKeys.Contains(key) ? key[ReservedKeys.Prefix.Length] : -1;
}
