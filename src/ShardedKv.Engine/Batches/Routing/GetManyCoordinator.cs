using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Coordinates a <see cref="GetMany"/>. A shard may answer only the first few of its keys, and is then asked
/// again for the rest.</summary>
internal sealed class GetManyCoordinator(GetMany whole) : ManyKeysCoordinator(whole.Keys.Length)
{
    /// <summary>The bounds on the bytes of values in one reply of a shard. Within them, the shards share the limit of
    /// the whole reply equally.</summary>
    private const int ShardBytesMin = 64 * 1024;
    private const int ShardBytesMax = 1024 * 1024;

    private static readonly Rejected ReplyFull = new(
        RejectReason.BatchBounds,
        $"the reply has reached its limit of {GetMany.ReadBytesMax} bytes of values; "
        + "read the remaining keys in another request");

    private int remainingBytes = GetMany.ReadBytesMax;
    private bool isFull;
    private KvReply? tokenRefusal;

    public override KvReply? Answer => tokenRefusal ?? base.Answer;

    protected override KvReply? OverflowReply => isFull ? ReplyFull : null;

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        // A session token from another cluster fails the whole request. Client nodes could not decode this reason in
        // the reply for a single key.
        tokenRefusal ??= reply is Rejected { Reason: RejectReason.OtherCluster } ? reply : null;
        return tokenRefusal is null ? base.HandleReply(part, reply) : null;
    }

    protected override Key KeyAt(int place) => whole.Keys[place];

    protected override KvRequest Next(ShardKeys keys, int shardCount)
    {
        keys.Asked = Math.Min(keys.Indexes.Length, keys.Answered + Batch.OperationsMax);
        return new GetShardKeys(
            [.. keys.Indexes[keys.Answered..keys.Asked].Select(KeyAt)],
            whole.Tier.ForShard(keys.Shard),
            Math.Clamp(GetMany.ReadBytesMax / shardCount, ShardBytesMin, ShardBytesMax));
    }

    protected override KvReply LimitReply(KvReply reply)
    {
        if (reply is not Found { Value.Length: var length })
        {
            return reply;
        }

        isFull |= length > remainingBytes;
        remainingBytes -= isFull ? 0 : length;
        return isFull ? ReplyFull : reply;
    }
}
