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
/// finished, a retry deletes nothing more. Without an id, or with another range or fencing token, it is a new deletion
/// with a count of its own.
/// </para>
/// <para>
/// Each step checks the fencing token in <see cref="KvRequest.Holding"/>. If a step is rejected after keys have been
/// deleted, the reply is <see cref="RangePartlyDeleted"/>. The request cannot be part of a batch or a transaction.
/// </para>
/// <para>
/// A step also ends at 128 KiB of key bytes or about 4 MiB of values. A retry first repeats the earlier steps without
/// effect, so give it a longer deadline than the attempt before it. If you do not need the total, use a new id, which
/// starts at the remaining keys. If a shard has no room to remember another id, the reply is <c>OutcomeUnknown</c>.
/// </para>
/// </remarks>
/// <param name="Range">
/// The keys to delete. It needs at least one bound, and no empty one, so that an empty prefix or an unset variable
/// cannot empty the store. Use <see cref="All"/> to delete every key.
/// </param>
/// <exception cref="ArgumentException">The range has no bound, or an empty one.</exception>
public sealed record DeleteRange(KeyRange Range) : KvWrite(default(Key))
{
    /// <summary>The most shards that delete at the same time.</summary>
    internal const int ShardsAtOnceMax = 32;

    /// <summary>The most bytes of keys in one step, apart from its last key.</summary>
    internal const int StepBytesMax = 128 * 1024;

    private readonly KeyRange _range = Checked(Range);

    private DeleteRange()
        : this(KeyRange.Prefix("replaced below")) => _range = KeyRange.All;

    /// <summary>The request that deletes every key in the store.</summary>
    public static DeleteRange All { get; } = new();

    /// <summary>The keys to delete.</summary>
    /// <exception cref="ArgumentException">The range has no bound, or an empty one.</exception>
    public KeyRange Range
    {
        get => _range;
        init => _range = Checked(value);
    }

    internal override RequestType Type => RequestTypes.DeleteRange;

    internal override KvRequest WithPrefix(KeyPrefix prefix) => this with { Range = prefix.Add(Range) };

    internal override KvRequest WithRange(KeyRange range) => this with { Range = range };

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Range, Access.Write)];

    // Each shard's keys are held twice: as they were listed, and in the step that deletes them.
    internal override long CollectedBytesMax => 2L * ShardsAtOnceMax * StepBytesMax;

    private static KeyRange Checked(KeyRange range) =>
        range is { From: null, To: null } or { From.Memory.IsEmpty: true } or { To.Memory.IsEmpty: true }
            ? throw new ArgumentException(
                "The range to delete has no bound, or an empty one. To delete every key, send DeleteRange.All.",
                nameof(range))
            : range;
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

    internal override SessionToken? SeenInShards => Seen;

    public bool Equals(RangeDeleted? other) => other is not null && Count == other.Count;

    public override int GetHashCode() => Count.GetHashCode();
}

/// <summary>
/// A <see cref="DeleteRange"/> deleted some keys and was then rejected, usually because a shard knew that its lock was
/// lost. Those keys stay deleted, and others of the range may remain.
/// </summary>
/// <param name="Count">The number of keys that it deleted, at least 1.</param>
/// <param name="Why">Why a shard rejected the rest.</param>
public sealed record RangePartlyDeleted(long Count, Rejected Why) : KvReply
{
    /// <inheritdoc cref="RangeDeleted.Seen"/>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    public override bool MaySendAgain => false;

    public bool Equals(RangePartlyDeleted? other) => other is not null && Count == other.Count && Why == other.Why;

    public override int GetHashCode() => Count.GetHashCode();

    internal override ReplyOutcome Outcome => ReplyOutcome.Rejected;

    internal override SessionToken? SeenInShards => Seen;

    /// <summary>The reply for a rejection that came after some keys were deleted.</summary>
    internal static RangePartlyDeleted After(long count, Rejected why, SessionToken seen) =>
        new(count, new(why.Reason, why.Detail.Replace("nothing was done", "the other keys remain"))) { Seen = seen };
}
