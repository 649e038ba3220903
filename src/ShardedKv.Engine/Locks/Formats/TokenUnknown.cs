using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Locks;

/// <summary>From a shard to a router: the write's fencing token is higher than any that this shard has seen for the
/// lock. Nothing was done. The router asks the lock's shard and sends the write again with the result.</summary>
internal sealed record TokenUnknown : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}
