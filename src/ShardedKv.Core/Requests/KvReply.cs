using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Core.Requests;

/// <summary>A shard's change count at a write: rises with every write to the shard, from 1.</summary>
public readonly record struct Revision(long Value) : IComparable<Revision>
{
    public Revision Next() => new(Value + 1);

    public int CompareTo(Revision other) => Value.CompareTo(other.Value);

    public override string ToString() => $"v{Value}";

    public static bool operator <(Revision left, Revision right) => left.Value < right.Value;

    public static bool operator <=(Revision left, Revision right) => left.Value <= right.Value;

    public static bool operator >(Revision left, Revision right) => left.Value > right.Value;

    public static bool operator >=(Revision left, Revision right) => left.Value >= right.Value;
}

/// <summary>The answer to a <see cref="KvRequest"/>. Closed.</summary>
public abstract record KvReply : GroupReply
{
    private protected KvReply()
    {
    }

    /// <summary>The state that it comes from, for <see cref="SessionToken.With"/>; null when it comes from none, or nothing was written
    /// to the shard yet. No part of what was answered: a write that is sent again gets the same reply with a newer mark.</summary>
    public ShardMark? Mark { get; init; }

    /// <summary>To a write: the shard's time when it was judged, by which the asking region opens its sessions. Null when no shard has judged it.</summary>
    internal LogTime? ShardTime { get; init; }

    /// <summary>True if sending the same request again is safe and may succeed. After an <see cref="OutcomeUnknown"/>
    /// it is false for a write without a <see cref="KvWrite.Id"/>, which could be applied twice.</summary>
    public abstract bool MaySendAgain { get; }

    public virtual bool Equals(KvReply? other) => base.Equals(other);

    public override int GetHashCode() => base.GetHashCode();

    /// <summary>The reply as the caller gets it. A router's own retries are safe because they reuse their session and
    /// sequence number, but the caller's are safe only under an id.</summary>
    internal KvReply FinalFor(KvRequest request) => this switch
    {
        OutcomeUnknown unknown => unknown with { IsUnsafeToRetry = request is KvWrite { Id: null } },
        ManyAnswered many when request is PutMany && many.Replies.Any(reply => reply is OutcomeUnknown) =>
            many with { Replies = [.. many.Replies.Select(reply => reply.FinalFor(request))] },
        _ => this,
    };

    internal static ShardMark? MarkOf(ShardId shard, Revision revision) => revision.Value == 0 ? null : new ShardMark(shard, revision);

    internal KvReply At(ShardId shard, Revision revision, LogTime? time = null) =>
        MarkOf(shard, revision) is var mark && (mark is not null || time is not null) ? this with { Mark = mark, ShardTime = time } : this;
}

/// <summary>A write was applied, once; the key's new revision (for a Delete, the revision of the deletion).</summary>
public sealed record Done(Revision Revision) : KvReply
{
    public override bool MaySendAgain => false;
}

public sealed record Found(ReadOnlyMemory<byte> Value, Revision Revision) : KvReply
{
    /// <summary>How long the key stays unless something changes that; positive. Null: for ever, or it was read in a <see cref="Batch"/>, which does not tell.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    public override bool MaySendAgain => false;
}

/// <summary>A Get or a Delete of an absent key.</summary>
public sealed record NotFound : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>A PutHash was applied, once.</summary>
/// <param name="Previous">The value that was there before; empty when the key was absent.</param>
public sealed record Replaced(Revision Revision, ReadOnlyMemory<byte> Previous) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(Replaced? other) =>
        other is not null && Revision == other.Revision && Previous.Span.SequenceEqual(other.Previous.Span);

    public override int GetHashCode() => HashCode.Combine(Revision, Previous.Length);
}

/// <summary>An Increment was applied, once.</summary>
/// <param name="Value">The sum, which is the key's value now.</param>
public sealed record Counted(Revision Revision, long Value) : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>A CompareAndSet found something else; nothing was changed.</summary>
/// <param name="Current">What was there instead; null when the key was absent.</param>
public sealed record ConditionFailed(PresentValue? Current) : KvReply
{
    public override bool MaySendAgain => false;
}

/// <param name="Value">Null when it has more than <see cref="BytesMax"/> bytes, or no room in a <see cref="Batch"/>'s reply; a Get reads it.</param>
public sealed record PresentValue(Revision Revision, ReadOnlyMemory<byte>? Value)
{
    /// <summary>A refusal is kept with its session and sent again, so it does not carry values of any size.</summary>
    public const int BytesMax = 4096;

    public bool Equals(PresentValue? other) =>
        other is not null && Revision == other.Revision && Value.HasValue == other.Value.HasValue
        && Value.GetValueOrDefault().Span.SequenceEqual(other.Value.GetValueOrDefault().Span);

    public override int GetHashCode() => HashCode.Combine(Revision, Value.GetValueOrDefault().Length);
}

/// <summary>A part of a restore was judged.</summary>
/// <param name="Rows">So many of the restore's rows are in the shard. Other than the sender expects: go on from there.</param>
public sealed record Restored(long Rows) : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>The shard is not Serving in the group that judged the request, which is at <paramref name="Number"/>.</summary>
public sealed record WrongShard(ConfigNumber Number) : KvReply
{
    public override bool MaySendAgain => true;
}

/// <param name="Hint">Null when the replica knows of no leader.</param>
public sealed record NotLeader(NodeName? Hint) : KvReply
{
    /// <summary>A write that is refused so was never in the replica's log. False: it may have been, and may be applied yet.</summary>
    public bool NothingDone { get; init; }

    public override bool MaySendAgain => true;
}

/// <summary>The replica is not as new as the read asks for, and could not make sure of it.</summary>
/// <param name="Hint">Where the leader is, which is; null when the replica knows of none.</param>
public sealed record TooStale(NodeName? Hint) : KvReply
{
    public override bool MaySendAgain => true;
}

/// <summary>A bound was reached; nothing was done.</summary>
public sealed record Busy(TimeSpan RetryAfter) : KvReply
{
    public override bool MaySendAgain => true;
}

/// <summary>Nothing was done: the deadline ended the attempts, or this node takes no requests now.</summary>
/// <param name="Reason">With the remedy, where there is one.</param>
public sealed record Unavailable(string Reason) : KvReply
{
    public override bool MaySendAgain => true;
}

/// <summary>Reads are answered and writes are not, until the reason is gone; nothing was done.</summary>
/// <param name="Reason">Names the node and what to do there.</param>
public sealed record ReadOnly(string Reason) : KvReply
{
    public override bool MaySendAgain => true;
}

/// <summary>The write may or may not have been applied, or may be yet. Honest, not a failure.</summary>
public sealed record OutcomeUnknown(string Reason) : KvReply
{
    /// <summary>False if the write had no <see cref="KvWrite.Id"/>: sending it again could apply it twice.</summary>
    public override bool MaySendAgain => !IsUnsafeToRetry;

    internal bool IsUnsafeToRetry { get; init; }

    public bool Equals(OutcomeUnknown? other) => other is not null && Reason == other.Reason;

    public override int GetHashCode() => Reason.GetHashCode(StringComparison.Ordinal);
}

/// <summary>Refused for a reason that repeating cannot change; nothing was done.</summary>
public sealed record Rejected(RejectReason Reason, string Detail) : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>The numbers are in the stored and wire formats.</summary>
public enum RejectReason
{
    /// <summary>Bytes that are not a command, or a stamp that contradicts itself.</summary>
    Malformed = 1,
    KeyBounds = 2,
    ValueBounds = 3,

    /// <summary>The shard's time has passed the session's opening + lifetime.</summary>
    SessionExpired = 4,

    /// <summary>The sequence is at or below the session's low-water mark.</summary>
    SessionWindow = 5,

    /// <summary>The session's opening lies more than a lifetime beyond the shard's time, or is another than that of the client's session that the shard knows. No attempt under it
    /// was ever done.</summary>
    SessionInFuture = 6,

    /// <summary>The cluster's feature level is below what the request needs. Answered at the door, never by a group.</summary>
    FeatureLevel = 7,

    /// <summary>A restore that may not overwrite, into a shard that was written to.</summary>
    ShardWritten = 8,

    /// <summary>A session's read with a token of another cluster. Answered at the door, never by a group.</summary>
    OtherCluster = 9,

    /// <summary>Another write of the same key was asked for under this <see cref="KvWrite.Id"/>.</summary>
    RequestIdReused = 10,

    /// <summary>An <see cref="Increment"/> of a value that is no decimal text of a signed 64-bit number.</summary>
    NotANumber = 11,

    /// <summary>The sum of an <see cref="Increment"/> is beyond 64 bits.</summary>
    NumberRange = 12,

    /// <summary>A <see cref="Batch"/> has keys of several shards.</summary>
    SeveralShards = 13,

    /// <summary>A key was to expire after no time, or after more than <see cref="ExpiryBounds.Max"/>.</summary>
    ExpiryBounds = 14,

    /// <summary>A <see cref="Batch"/>, <see cref="GetMany"/> or <see cref="PutMany"/> has too many operations or bytes; of one key or operation in it: its reply has no room beside
    /// those of the others.</summary>
    BatchBounds = 15,

    /// <summary>The token in <see cref="KvRequest.Holding"/> is not that of the lock's holder: the lock has expired or
    /// was released, or this cluster never issued the token.</summary>
    LockLost = 16,

    /// <summary><see cref="AcquireLock.WaitersMax"/> wait for the lock.</summary>
    LockLine = 17,

    /// <summary>An <see cref="Append"/> or <see cref="PutHash"/> of a key whose value is an <see cref="ObjectHead"/>, or a write that has one as its value.</summary>
    IsObject = 18,
}
