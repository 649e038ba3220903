using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Sessions;

/// <summary>What a router knows about the fencing token of a write. The numbers are in the log's format.</summary>
internal enum TokenCheck
{
    /// <summary>The lock's shard has confirmed the token, or the cluster does not check tokens yet.</summary>
    Trusted = 0,

    /// <summary>The write is applied only by a shard that already knows the token.</summary>
    Unchecked = 1,

    /// <summary>The token is not that of the lock's holder. The shard keeps the refusal as the write's answer.
    /// </summary>
    Refuted = 2,
}

/// <summary>From a shard to a router: the write's fencing token is higher than any that this shard has seen for the
/// lock. Nothing was done. The router asks the lock's shard and sends the write again with the result.</summary>
internal sealed record TokenUnknown : KvReply
{
    public override bool MaySendAgain => true;
}
