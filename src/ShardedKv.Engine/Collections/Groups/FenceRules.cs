using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Decides which puts a shard refuses because of a <see cref="VersionFence"/>: those that would lower the
/// fence, and values that were indexed under another version of their collection's definition.</summary>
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

        // A transaction's puts were checked when it was prepared. An index build that began since then waits for the
        // transaction's keys.
        return CollectionKeys.IsValue(key, out var name, out _) && !scope.IsDecided
            && StoredValue.WithLocalEntries(key, value) is { Version: var version }
            && version != VersionAt(StoreKeys.Value(shard.ValuePrefix, VersionFence.KeyIn(shard.Range, name)), scope);
    }

    private static long VersionAt(byte[] stored, ApplyScope scope) =>
        scope.TryGetPopular(stored, out var row) ? VersionFence.VersionIn(ValueRow.ValueOf(row).Span) : 0;
}
