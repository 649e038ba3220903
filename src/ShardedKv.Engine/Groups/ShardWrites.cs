using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;

namespace ShardedKv.Core.Groups;

/// <summary>Applies a logged request to its shard, by the rule of its type.</summary>
/// <remarks>The session has been checked already. Bounds come from the replicated limits.</remarks>
internal static class ShardWrites
{
    /// <param name="time">The shard's.</param>
    public static StoredReply Apply(in RequestView request, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (request.Key.Length == 0 || request.Key.Length > limits.KeyBytesMax)
        {
            return StoredReply.Rejected(RejectReason.KeyBounds);
        }

        if (request.Holding is { } holding && LockRules.IsLate(holding, shard, time, limits.Hashing, scope))
        {
            return StoredReply.Rejected(RejectReason.LockLost);
        }

        if (request.Type.Subject == Subject.Lock)
        {
            return LockRules.Apply(request, shard, time, scope);
        }

        var stored = StoreKeys.Value(shard.ValuePrefix, request.Key.Span);
        ExpiryRules.Remove(stored, shard, time, scope);
        return request.Type.IsOperation ? KeyRules.Apply(request, stored, shard, time, limits, scope)
            : request.Type == RequestTypes.Batch ? BatchWrites.Apply(request.Value, shard, time, limits, scope)
            : request.Type == RequestTypes.Transaction ? TransactionWrites.Apply(request, shard, time, limits, scope)
            : throw new ArgumentOutOfRangeException(nameof(request), request.Kind, "No rule applies this request.");
    }
}
