using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Transactions;

/// <summary>A shard's reply to a router when a transaction has locked a key of the request, or an older update has
/// claimed it (<see cref="KeyClaims"/>). Nothing was done.</summary>
/// <remarks>For a read, <see cref="KvReply.ShardTime"/> is the time that its retry carries (<see cref="RetriedRead"/>).
/// Clients, the wire format and the public API represent this reply as a <see cref="Busy"/> of 5 ms.</remarks>
internal sealed record KeyLocked : KvReply
{
    /// <summary>About how long a transaction keeps its keys.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(5);

    public static KeyLocked Instance { get; } = new();

    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Busy;

    /// <summary>Returns the released form of this reply, and any other reply unchanged.</summary>
    public static KvReply ToReleased(KvReply reply) =>
        reply is KeyLocked ? new Busy(RetryAfter) { Mark = reply.Mark, ShardTime = reply.ShardTime } : reply;

    /// <summary>The reverse of <see cref="ToReleased"/>, for a reply that comes from a replica.</summary>
    public static KvReply FromReleased(KvReply reply) => reply is Busy busy && busy.RetryAfter == RetryAfter
        ? new KeyLocked { Mark = reply.Mark, ShardTime = reply.ShardTime }
        : reply;
}
