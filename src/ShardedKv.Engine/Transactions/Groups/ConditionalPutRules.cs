using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Transactions;

/// <summary>Applies <see cref="ConditionalPuts"/> to its shard.</summary>
internal static class ConditionalPutRules
{
    public static StoredReply Apply(
        ReadOnlyMemory<byte> encoded, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        var parts = CollectionsMarshal.AsSpan(ConditionalPuts.Read(encoded));
        if (RefusalOf(parts, shard, limits) is { } reason)
        {
            return StoredReply.Rejected(reason);
        }

        var puts = parts.Length;
        foreach (ref readonly var part in parts)
        {
            if (!part.IsComparison)
            {
                continue;
            }

            puts--;
            var isThere = scope.TryGet(LiveRowOf(part, shard, time, scope), out var row);
            if (!KeyRules.Holds(part.Condition, isThere, row, shard, scope.Level))
            {
                return new StepResult(Decision.Else) { Conflict = Key.Of(part.Key) }.ToStored();
            }
        }

        var (revisions, done) = (new Revision[puts], 0);
        foreach (ref readonly var part in parts)
        {
            if (!part.IsComparison)
            {
                var stored = LiveRowOf(part, shard, time, scope);
                revisions[done++] = shard.Put(stored, default, part.Value.Span, expiry: null, scope);
            }
        }

        // Removing an expired key takes a revision too, which can leave a gap between those of two puts.
        var areConsecutive = revisions[^1].Value - revisions[0].Value == puts - 1;
        return areConsecutive
            ? StoredReply.Done(revisions[^1])
            : new StepResult(Decision.Then) { Replies = [.. revisions.Select(StoredReply.Done)] }.ToStored();
    }

    /// <summary>Finds everything that could make a put fail, before the first one is applied.</summary>
    private static RejectReason? RefusalOf(ReadOnlySpan<PutsPart> parts, ShardGeneration shard, StoreLimits limits)
    {
        if (parts is not [.., { IsComparison: false }])
        {
            return RejectReason.Malformed;
        }

        foreach (ref readonly var part in parts)
        {
            if (part.Key.IsEmpty || part.Key.Length > limits.KeyBytesMax)
            {
                return RejectReason.KeyBounds;
            }

            if (!shard.Range.Contains(RoutingKey.Of(part.Key.Span, limits.Hashing)))
            {
                return RejectReason.SeveralShards;
            }

            if (part.Value.Length > limits.ValueBytesMax)
            {
                return RejectReason.ValueBounds;
            }
        }

        return null;
    }

    /// <summary>Removes the part's key if it has expired.</summary>
    /// <returns>The store key of the part's row.</returns>
    private static byte[] LiveRowOf(in PutsPart part, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        var stored = StoreKeys.Value(shard.ValuePrefix, part.Key.Span);
        ExpiryRules.Remove(stored, shard, time, scope);
        return stored;
    }
}
