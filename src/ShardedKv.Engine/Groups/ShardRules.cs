using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Entities;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Groups;

/// <summary>Chooses the rule by which a shard answers each kind of request.</summary>
internal static class ShardRules
{
    public static KvReply Read(KvRequest request, ShardReads reads) => request switch
    {
        Get get => reads.Get(get),
        RetriedRead { Read: Get get } retried => reads.Get(get, retried.FoundLockedAt),
        RetriedRead { Read: ProbeShard probe } retried => reads.Probe(probe, retried.FoundLockedAt),
        RetriedRead retried => Read(retried.Read, reads),
        GetShardKeys keys => ManyReads.Read(keys, reads),
        GetMany many => ManyReads.Read(new GetShardKeys(many.Keys, many.Tier, 0), reads),
        RecoverEntity entity => reads.Recover(entity),
        LookupShards lookup => reads.LookUp(lookup),
        CheckReads check => reads.Check(check),
        ScanShard { Scan.IsLookup: true } scan => LookupShards.Of(scan) is { } lookup
            ? LookupRange.ToScanned(lookup.Lookup, reads.LookUp(lookup))
            : Rejections.NoRead,
        ScanShard scan => reads.Scan(scan),
        PollChanges poll => reads.Poll(poll),
        ProbeShard probe => reads.Probe(probe),
        GetLock get => reads.Lock(get.Key, null, get.Owner),
        AwaitLock wait => reads.Lock(wait.Key, wait.Holder),
        _ => Rejections.NoRead,
    };

    /// <summary>Applies a logged request whose session has been checked already.</summary>
    /// <param name="time">The shard's time.</param>
    public static StoredReply Apply(
        in RequestView request, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        // The key of a range delete's step is used only for routing, so its bounds are not checked.
        var deletesRange = request.Type == RequestTypes.DeleteKeys;
        if (!deletesRange && (request.Key.Length == 0 || request.Key.Length > limits.KeyBytesMax))
        {
            return StoredReply.Rejected(RejectReason.KeyBounds);
        }

        if (request.Holding is { } holding && LockRules.IsStale(holding, shard, time, limits.Hashing, scope))
        {
            return StoredReply.Rejected(RejectReason.LockLost);
        }

        if (request.Type.Subject == Subject.Lock)
        {
            return LockRules.Apply(request, shard, time, scope);
        }

        if (request.Type.Subject == Subject.Entities)
        {
            return ShardEntities.Apply(request, shard, time, limits, scope);
        }

        if (deletesRange)
        {
            return RangeDeleteRules.Apply(request, shard, time, limits, scope);
        }

        var stored = StoreKeys.Value(shard.ValuePrefix, request.Key.Span);
        ExpiryRules.Remove(stored, shard, time, scope);
        return request.Type.IsOperation ? KeyRules.Apply(request, stored, shard, time, limits, scope)
            : request.Type == RequestTypes.ConditionalPuts
                ? ConditionalPutRules.Apply(request.Value, shard, time, limits, scope)
            : request.Type == RequestTypes.Batch ? BatchWrites.Apply(request.Value, shard, time, limits, scope)
            : request.Type == RequestTypes.Transaction ? TransactionWrites.Apply(request, shard, time, limits, scope)
            : throw new ArgumentOutOfRangeException(nameof(request), request.Kind, "No rule applies this request.");
    }
}
