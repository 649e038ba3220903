using System.Text;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Keys;

/// <summary>The reserved keys of the Akka.Persistence plugin, of reminders and of typed collections.</summary>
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

    /// <summary>The lifetime of the lock under which an indexer, a projection or a queue of reminders works. When its
    /// holder crashes, the job waits about this long. When nothing is served for this long, the job stops.</summary>
    public static readonly TimeSpan JobLockLifetime = TimeSpan.FromSeconds(4);

    /// <summary>How long the marks of <see cref="RestoredPaused"/> last. A queue that an application gains later is
    /// not paused.</summary>
    public static readonly TimeSpan RestoredPauseLifetime = TimeSpan.FromDays(7);

    /// <summary>An empty queue has no rows, so a restore that pauses all queues cannot name it. That restore leaves a
    /// mark for all queues, and a queue that finds it pauses itself, unless it has a mark of its own.</summary>
    /// <param name="queue">Empty for the mark for all queues.</param>
    public static Key RestoredPaused(string queue) =>
        Key.Of((byte[])[.. ReservedKeys.Prefix, Watchable, .. Encoding.UTF8.GetBytes($".r{{{queue}}}a")]);

    public static bool IsProtected(ReadOnlySpan<byte> key) => KindOf(key) is Stored or Watchable;

    public static bool IsWatchable(ReadOnlySpan<byte> key) => KindOf(key) == Watchable;

    public static bool AreWatchedBy(KeyRange range) => range.From is { } from && IsWatchable(from.Span);

    /// <summary>Its value is the journal's Layout of persistence.proto.</summary>
    public static Key LayoutOf(string journal) => StoredKey($"{journal}{{index}}l");

    /// <returns>For each partition of a journal, the key that every write to it changes.</returns>
    public static IEnumerable<Key> TipsOf(string journal, ReadOnlyMemory<byte> layout)
    {
        const int partitionsField = 2;
        var reader = new WireReader(layout);
        var partitions = reader.TrySeek(partitionsField, out var type) ? (int)reader.ReadNumber(type) : 0;
        return Enumerable.Range(0, partitions).Select(one => StoredKey($"{journal}{{{TagOf(one, partitions)}}}t"));
    }

    /// <summary>Finds a tag whose hash lies in the partition's share of all hashes, so that partitions are in different
    /// shards. The quarter of the share varies, or they could all be in the same of two or four groups.</summary>
    public static string TagOf(int partition, int partitions)
    {
        var quarter = (4L * partition) + ((partition + (partition / 4)) % 4);
        return Enumerable.Range(0, int.MaxValue).Select(attempt => $"{partition}.{attempt}")
            .First(tag => (RoutingKey.Of(Encoding.UTF8.GetBytes(tag)).Value * 4L * partitions) >> 32 == quarter);
    }

    private static Key StoredKey(string text) =>
        Key.Of((byte[])[.. ReservedKeys.Prefix, Stored, .. Encoding.UTF8.GetBytes(text)]);

    private static int KindOf(ReadOnlySpan<byte> key) =>
        key.Length > ReservedKeys.Prefix.Length && ReservedKeys.Contains(key) ? key[ReservedKeys.Prefix.Length] : -1;
}
