using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Decides which puts a shard refuses because of a collection: those that would lower a
/// <see cref="VersionFence"/>, values that were indexed under another version of the definition, and values that were
/// to replace another revision.</summary>
internal static class FenceRules
{
    /// <param name="stored">The key of the row that the put would write.</param>
    /// <returns>The value to store; null if the put is refused.</returns>
    public static ReadOnlyMemory<byte>? Admit(
        byte[] stored, ReadOnlyMemory<byte> value, ShardGeneration shard, ApplyScope scope)
    {
        var (key, refused) = (StoreKeys.KeyOf(stored), default(ReadOnlyMemory<byte>?));
        if (VersionFence.IsKey(key.Span))
        {
            return VersionFence.VersionIn(value.Span) < VersionAt(stored, scope) ? refused : value;
        }

        // A transaction's puts were checked when it was prepared. An index build that began since then waits for the
        // transaction's keys.
        if (!CollectionKeys.IsValue(key.Span, out var name, out _)
            || StoredValue.WithLocalEntries(key.Span, value) is not { } put)
        {
            return value;
        }

        var isConditional = put.Replaces > 0 && scope.Level >= FeatureLevels.Lookups;
        var isRefused = !scope.IsDecided
            && (put.Version != VersionAt(
                StoreKeys.Value(shard.ValuePrefix, VersionFence.KeyIn(shard.Range, name)), scope)
                || (isConditional
                    && !(scope.TryGet(stored, out var row) && ValueRow.RevisionOf(row).Value == put.Replaces)));
        return isRefused ? refused : isConditional ? (put with { Replaces = 0 }).Encode() : value;
    }

    private static long VersionAt(byte[] stored, ApplyScope scope) =>
        scope.TryGetPopular(stored, out var row) ? VersionFence.VersionIn(ValueRow.ValueOf(row).Span) : 0;
}
