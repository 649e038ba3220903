namespace ShardedKv.Engine.Sessions;

/// <summary>Says what a router knows about the fencing token of a write. The numeric values are part of the log's
/// format.</summary>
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
