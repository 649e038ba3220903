using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.RangeDeletes;

/// <summary>Applies one step of a <see cref="DeleteRange"/> to its shard.</summary>
internal static class RangeDeleteRules
{
    /// <summary>A deleted value has to be read for the state hash. A step ends once it has read this much.</summary>
    public const long ValueBytesMax = 4 << 20;

    /// <param name="time">The shard's time.</param>
    public static StoredReply Apply(
        in RequestView request, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (LoggedFootprint.DeletesOf(request) is not { } step || step.Keys.Any(key =>
            ReservedKeys.Contains(key.Span) || !shard.Range.Contains(RoutingKey.Of(key.Span, limits.Hashing))))
        {
            return StoredReply.Rejected(RejectReason.Malformed);
        }

        var (count, end) = (0, scope.CopiedBytes + ValueBytesMax);
        foreach (var (place, key) in step.Keys.Index())
        {
            if (scope.CopiedBytes >= end)
            {
                return StoredReply.KeysDeleted(count, step.Keys[place - 1]);
            }

            var stored = StoreKeys.Value(shard.ValuePrefix, key.Span);
            ExpiryRules.Remove(stored, shard, time, scope);
            if (scope.TryGet(stored, out var row))
            {
                scope.CountCopy(row.Length);
                shard.Delete(stored, ChangeKind.Deleted, scope);
                count++;
            }
        }

        return StoredReply.KeysDeleted(count, step.Next);
    }
}
