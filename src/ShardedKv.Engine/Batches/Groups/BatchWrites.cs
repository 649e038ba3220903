using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Batches;

/// <summary>Applies a batch to its shard. The operations run in order, each as if it had been sent alone.</summary>
internal static class BatchWrites
{
    /// <summary>Fewer keys are read as fast one by one.</summary>
    public const int KeysReadAheadMin = 16;

    /// <param name="batch">The operations as <see cref="BatchCodec"/> encodes them. The whole batch is rejected if it
    /// is malformed or has a key of another shard.</param>
    public static StoredReply Apply(
        ReadOnlyMemory<byte> batch, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (!BatchCodec.TryRead(batch, out var operations))
        {
            return StoredReply.Rejected(RejectReason.Malformed);
        }

        if (!operations.TrueForAll(
            operation => shard.Range.Contains(RoutingKey.Of(operation.Key.Span, limits.Hashing))))
        {
            return StoredReply.Rejected(RejectReason.SeveralShards);
        }

        ReadAhead(operations, shard, scope);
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

    /// <summary>Applies a transaction's operations in order, and stops at the first that is rejected. The caller must
    /// then undo the earlier ones.</summary>
    /// <param name="replies">Receives the replies of the operations that were applied.</param>
    /// <returns>The key and the reply of the rejected operation, or null if none was rejected.</returns>
    public static (Key Key, StoredReply Why)? ApplyUntilRejected(
        List<RequestView> operations,
        List<StoredReply> replies,
        ShardGeneration shard,
        LogTime time,
        StoreLimits limits,
        ApplyScope scope)
    {
        ReadAhead(operations, shard, scope);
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

    /// <summary>A put of a plain key is left out, because it may not have to read the row that it replaces.</summary>
    private static void ReadAhead(List<RequestView> operations, ShardGeneration shard, ApplyScope scope)
    {
        if (operations.Count >= KeysReadAheadMin)
        {
            shard.ReadAhead(
                from one in operations
                where one.Kind == RequestKind.Delete || CollectionKeys.IsValue(one.Key.Span, out _, out _)
                select one.Key,
                scope);
        }
    }

    /// <param name="room">How many more bytes of values fit in the batch's replies.</param>
    /// <param name="rewritesEnd">See <see cref="RewriteLimits.EndOfBatch"/>.</param>
    private static StoredReply Apply(
        in RequestView operation, int room, long rewritesEnd, ShardGeneration shard, LogTime time, StoreLimits limits,
        ApplyScope scope)
    {
        if (operation.Type.Has(RequestTraits.RewritesValue) && scope.CopiedBytes >= rewritesEnd)
        {
            return StoredReply.Rejected(RejectReason.BatchBounds);
        }

        // This operation returns the value that it replaces, so check that the value fits before changing the key.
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
