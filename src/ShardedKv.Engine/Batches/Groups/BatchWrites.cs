using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Batches;

/// <summary>What a batch does to its shard: one operation after the other, each as if it had come alone.</summary>
internal static class BatchWrites
{
    /// <param name="batch">As <see cref="BatchCodec"/> writes it. What is none, or has a key of another shard, is refused as a whole.</param>
    public static StoredReply Apply(ReadOnlyMemory<byte> batch, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (!BatchCodec.TryRead(batch, out var operations))
        {
            return StoredReply.Rejected(RejectReason.Malformed);
        }

        if (!operations.TrueForAll(operation => shard.Range.Contains(RoutingKey.Of(operation.Key.Span, limits.Hashing))))
        {
            return StoredReply.Rejected(RejectReason.SeveralShards);
        }

        var replies = new List<StoredReply>(operations.Count);
        var room = Batch.ReadBytesMax;
        var rewritesEnd = RewriteLimits.EndOfBatch(scope);
        foreach (var operation in operations)
        {
            var reply = Apply(operation, room, rewritesEnd, shard, time, limits, scope);
            room = Math.Max(0, room - reply.Value.Length);
            replies.Add(reply);
        }

        return StoredReply.BatchDone(replies);
    }

    /// <summary>One after the other, up to the first that is refused.</summary>
    /// <param name="replies">Of those that were done.</param>
    /// <returns>The one that was refused; null: none was.</returns>
    public static (Key Key, StoredReply Why)? Do(
        List<RequestView> operations,
        List<StoredReply> replies,
        ShardGeneration shard,
        LogTime time,
        StoreLimits limits,
        ApplyScope scope)
    {
        var room = Batch.ReadBytesMax;
        var rewritesEnd = scope.IsDecided ? long.MaxValue : RewriteLimits.EndOfBatch(scope);
        foreach (var operation in operations)
        {
            var reply = Apply(operation, room, rewritesEnd, shard, time, limits, scope);
            if (reply.Kind == ReplyKind.Rejected)
            {
                return (Key.Of(operation.Key.ToArray()), reply);
            }

            room = Math.Max(0, room - reply.Value.Length);
            replies.Add(reply);
        }

        return null;
    }

    /// <param name="room">For values in replies.</param>
    /// <param name="rewritesEnd">See <see cref="RewriteLimits.EndOfBatch"/>.</param>
    private static StoredReply Apply(
        in RequestView operation, int room, long rewritesEnd, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (operation.Type.Has(RequestTraits.RewritesValue) && scope.CopiedBytes >= rewritesEnd)
        {
            return StoredReply.Rejected(RejectReason.BatchBounds);
        }

        // What it replaces is its answer: that it has room must be known before.
        if (operation.Type.Gives == ReplyShape.PreviousValue)
        {
            var stored = StoreKeys.Value(shard.ValuePrefix, operation.Key.Span);
            ExpiryRules.Remove(stored, shard, time, scope);
            if (scope.TryGet(stored, out var row) && ValueRow.ValueOf(row).Length > room)
            {
                return StoredReply.Rejected(RejectReason.BatchBounds);
            }
        }

        var reply = ShardRules.Apply(operation, shard, time, limits, scope);
        return reply.Kind switch
        {
            ReplyKind.Found when reply.Value.Length > room => StoredReply.Rejected(RejectReason.BatchBounds),
            ReplyKind.ConditionFailed when reply.Value.Length > room => reply with { Value = default, LeftOut = true },
            _ => reply,
        };
    }
}
