using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Entities;

/// <summary>Applies <see cref="WriteEntities"/> to its shard.</summary>
/// <param name="time">The shard's time.</param>
internal sealed class ShardEntities(ShardGeneration shard, LogTime time, ApplyScope scope) : IEntityRows
{
    public static StoredReply Apply(
        in RequestView request, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (PartitionLayout.OfTip(request.Key) is not { } partition
            || EntityBatch.TryDecode(request.Value) is not { } batch)
        {
            return StoredReply.Rejected(RejectReason.Malformed);
        }

        // Only hash tags keep the keys of a partition in one shard.
        if (limits.Hashing != KeyHashing.Tag)
        {
            return StoredReply.Rejected(RejectReason.SeveralShards);
        }

        var rules = new EntityRules(new ShardEntities(shard, time, scope), limits, shard.RewoundAt);
        var refusals = rules.Apply(batch, partition with { Prefix = shard.ValuePrefix });
        return new StoredReply(ReplyKind.EntitiesWritten, 0, EntitiesWritten.Encode(refusals));
    }

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        var exists = scope.TryGet(key, out var row);
        value = exists ? ValueRow.ValueOf(row) : default;
        return exists;
    }

    public void Put(byte[] key, ReadOnlyMemory<byte> value) => shard.Put(key, default, value.Span, null, scope);

    public void Delete(byte[] key)
    {
        if (scope.TryGet(key, out _))
        {
            shard.Delete(key, ChangeKind.Deleted, scope);
        }
    }

    public bool HasUpload(byte[] key) => !ExpiryRules.Remove(key, shard, time, scope) && scope.TryGet(key, out _);

    public void KeepUpload(byte[] key)
    {
        TryGet(key, out var value);
        scope.CountRewrite(key, value.Length);
        Put(key, value);
    }
}
