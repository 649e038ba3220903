using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Which puts a shard refuses because of a <see cref="VersionFence"/>.</summary>
internal static class FenceRules
{
    /// <param name="stored">The key of the row that the put would write.</param>
    public static bool Refuses(byte[] stored, ReadOnlyMemory<byte> value, ShardGeneration shard, ApplyScope scope)
    {
        var key = StoreKeys.KeyOf(stored).Span;
        if (VersionFence.IsKey(key))
        {
            return VersionFence.VersionIn(value.Span) < VersionAt(stored, scope);
        }

        // A transaction was checked when it was prepared. A build that began since then waits for its keys.
        return CollectionKeys.IsValue(key, out var name, out _) && !scope.IsDecided
            && StoredValue.WithLocalEntries(key, value) is { Version: var version }
            && version != VersionAt(StoreKeys.Value(shard.ValuePrefix, VersionFence.KeyIn(shard.Range, name)), scope);
    }

    private static long VersionAt(byte[] stored, ApplyScope scope) =>
        scope.TryGetPopular(stored, out var row) ? VersionFence.VersionIn(ValueRow.ValueOf(row).Span) : 0;
}
