using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Deletes all keys in a range. The reply is <see cref="RangeDeleted"/>, which has their number.</summary>
/// <remarks>
/// <para>
/// The request is not atomic. Each shard deletes its keys in steps of at most 1,000, so readers can see some keys gone
/// before others. A key that exists during the whole request is deleted; a key that is created meanwhile may stay.
/// Watchers see one deletion for each key. The request waits for transactions that have locked keys in the range, and
/// does not affect locks.
/// </para>
/// <para>
/// If the deadline passes after the first step, the reply is <see cref="OutcomeUnknown"/>. With a
/// <see cref="KvWrite.Id"/>, sending the request again continues where it stopped and returns the total; once it has
/// finished, a retry deletes nothing more. Without an id, a retry is a new deletion with a count of its own.
/// </para>
/// <para>
/// Each step checks the fencing token in <see cref="KvRequest.Holding"/>. If a step is rejected after keys have been
/// deleted, the reply is <see cref="RangePartlyDeleted"/>. The request cannot be part of a batch or a transaction.
/// </para>
/// </remarks>
/// <param name="Range">The keys to delete. <see cref="KeyRange.All"/> deletes every key in the store.</param>
public sealed record DeleteRange(KeyRange Range) : KvWrite(default(Key))
{
    /// <summary>The most shards that delete at the same time.</summary>
    internal const int ShardsAtOnceMax = 32;

    /// <summary>The most bytes of keys in one step, apart from its last key.</summary>
    internal const int StepBytesMax = 128 * 1024;

    internal override RequestType Type => RequestTypes.DeleteRange;

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Range, Access.Write)];

    // Each shard's keys are held twice: as they were listed, and in the step that deletes them.
    internal override long CollectedBytesMax => 2L * ShardsAtOnceMax * StepBytesMax;
}

/// <summary>The <see cref="DeleteRange"/> has finished in all shards.</summary>
/// <param name="Count">The number of keys that it deleted, which can be 0.</param>
public sealed record RangeDeleted(long Count) : KvReply
{
    /// <summary>
    /// The revision that each shard had reached. Merge it into your token to see the deletions at
    /// <see cref="ReadTier.Session"/>. Equality ignores it.
    /// </summary>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    public bool Equals(RangeDeleted? other) => other is not null && Count == other.Count;

    public override int GetHashCode() => Count.GetHashCode();
}

/// <summary>
/// A <see cref="DeleteRange"/> deleted some keys and was then rejected, usually because its lock was lost. Those keys
/// stay deleted, and others of the range may remain.
/// </summary>
/// <param name="Count">The number of keys that it deleted, at least 1.</param>
/// <param name="Why">Why a shard rejected the rest.</param>
public sealed record RangePartlyDeleted(long Count, Rejected Why) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Rejected;
}
