using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Locks;

/// <summary>
/// A shard's reply to a router when a write's fencing token is higher than any that the shard has seen for the lock.
/// The write was not applied. The router checks the token with the lock's own shard, and sends the write again with the
/// result.
/// </summary>
internal sealed record TokenUnknown : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}
