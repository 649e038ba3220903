using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Compares keys and then atomically runs one of two lists of operations, on keys in any shards. The reply is
/// <see cref="TransactionDone"/>, or <see cref="TransactionRefused"/> if an operation was rejected and nothing was
/// applied.
/// </summary>
/// <remarks>
/// <para>
/// Linearizable gets, and a <see cref="GetMany"/> that reads a snapshot, never see part of a transaction: they wait
/// until it has finished. A <see cref="Scan"/> across shards, a <see cref="Watch"/> and reads at weaker tiers can see
/// one shard's part before another's. To write only if nothing has changed since you read it, compare the revisions
/// that you read (<see cref="IfRevision"/>).
/// </para>
/// <para>
/// A transaction whose shards are in one group is usually one log entry. Across groups, n shards take three rounds of
/// replication and up to 2n log entries, or between distant nodes two rounds and 3n entries, and more if its keys are
/// contended. It locks its keys meanwhile. With <see cref="OutcomeOnly"/>, the reply comes after two rounds.
/// Keys with the same text in braces are in the same shard (<see cref="KeyHashing.Tag"/>).
/// </para>
/// <para>
/// With a <see cref="KvWrite.Id"/>, an unchanged retry within <see cref="StoreLimits.SessionLifetime"/> is applied at
/// most once, in all shards. <see cref="OutcomeUnknown"/> can also mean that the transaction was applied but its
/// results were lost; its reason then says so.
/// </para>
/// <para>
/// In each shard a transaction can return <see cref="Batch.ReadBytesMax"/> bytes of values, and its
/// <see cref="Append"/> and <see cref="Expire"/> operations can rewrite 64 MiB. Beyond that it is refused with
/// <see cref="RejectReason.BatchBounds"/>.
/// </para>
/// </remarks>
/// <example>
/// <code>
/// var reply = await store.AskAsync(new Transaction(
///     If: [new Compare(stock, new IfRevision(seen.Revision))],
///     Then: [new Increment(stock, -1), new Append(orders, order)],
///     Else: [new Get(stock)]));
/// </code>
/// </example>
/// <param name="If">The comparisons. <paramref name="Then"/> runs if all of them hold or the list is empty.</param>
/// <param name="Then">
/// <see cref="Get"/> requests and writes of one key, without a <see cref="KvWrite.Id"/> or fencing token of their own.
/// They run in order, and each sees the ones before it. If an operation's own condition fails, the other operations are
/// still applied.
/// </param>
/// <param name="Else">The operations to run instead if a comparison does not hold. Pass <c>[]</c> for none.</param>
public sealed record Transaction(ImmutableArray<Compare> If, ImmutableArray<KvRequest> Then, ImmutableArray<KvRequest> Else) : KvWrite(First(If, Then, Else))
{
    /// <summary>
    /// The most comparisons and operations in a transaction, counted together. A larger transaction is rejected with
    /// <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int OperationsMax = 1000;

    /// <summary>
    /// Asks only which list ran, so the reply has no <see cref="TransactionDone.Replies"/> and no session token. Across
    /// groups, it then comes as soon as the outcome is durable, while other shards still apply their parts. Writes, new
    /// watches and reads of those keys wait for that, so they never miss the transaction. Session and eventual reads do
    /// not wait.
    /// </summary>
    /// <remarks>A view with a session ignores it, because it needs the token. A retry with the same ID may set it
    /// differently. Nothing tells whether an operation's own condition has failed, so put such conditions into
    /// <see cref="If"/>.</remarks>
    public bool OutcomeOnly { get; init; }

    /// <summary>The sender only asks whether it has committed, and otherwise reads its keys and starts again. So it may
    /// end with any conflict as soon as a comparison fails, without locking its other keys.</summary>
    /// <remarks>It must never be set in a resend, which would take the first copy's writes for a conflict. So it is not
    /// encoded, and only goes straight to a region of this process.</remarks>
    internal bool EndsAtConflict { get => field || GivesWay; init; }

    /// <summary>Like <see cref="EndsAtConflict"/>, but it also ends as soon as a key is locked. If it waited, it would
    /// hold up others with its own locks, only to find the key changed. It needs a comparison.</summary>
    internal bool GivesWay { get; init; }

    /// <summary>The lookups, listings and counts on which the transaction rests. They count as a last comparison, whose
    /// conflict has the transaction's key.</summary>
    internal ImmutableArray<CollectionReads> Reads
    {
        get;
        init => (field, Key) = (value, Key.Memory.IsEmpty && value is [var first, ..] ? first.Keys.Value([]) : Key);
    } = [];

    /// <summary>
    /// The largest encoded size of a transaction: 2 MiB. A larger transaction is rejected with
    /// <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int BytesMax = 2 * 1024 * 1024;

    private static Key First(ImmutableArray<Compare> compares, ImmutableArray<KvRequest> then, ImmutableArray<KvRequest> otherwise) =>
        compares.AsSpan() is [var compare, ..] ? compare.Key
        : then.AsSpan() is [{ } operation, ..] ? operation.Key
        : otherwise.AsSpan() is [{ } other, ..] ? other.Key
        : default;

    internal override RequestType Type => RequestTypes.Transaction;

    internal override KvRequest WithPrefix(KeyPrefix prefix) => this with
    {
        Key = prefix.Add(Key),
        If = If.IsDefault ? If : [.. If.Select(compare => compare with { Key = prefix.Add(compare.Key) })],
        Then = WithPrefix(Then, prefix),
        Else = WithPrefix(Else, prefix),
    };

    internal override int NeededLevel => !Reads.IsEmpty ? FeatureLevels.Lookups
        : !If.IsDefault && If.Any(static compare => compare.Condition is IfFence) ? FeatureLevels.Entities
        : 0;

    internal override KvRequest ForResend() =>
        EndsAtConflict ? this with { EndsAtConflict = false, GivesWay = false } : this;

    internal override IEnumerable<KvRequest> Parts => [.. Then.AsSpan(), .. Else.AsSpan()];

    internal override IEnumerable<Touch> OwnFootprint =>
        If.Select(compare => Touch.OfKey(compare.Key, Access.Read)).Concat(base.OwnFootprint)
            .Concat(Reads.Select(reads => Touch.OfRange(reads.Keys.Values, Access.Read)));

    internal override long OtherBytes => PayloadSize.OfItems(
        If, static compare => compare.Key.Memory.Length + new Operands(Condition: compare.Condition).ComparedBytes)
        + Reads.Sum(static reads => reads.Encoded.Length);

    /// <summary>Compares by content.</summary>
    public bool Equals(Transaction? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(If, other.If)
        && MessageContent.Same(Then, other.Then) && MessageContent.Same(Else, other.Else)
        && Reads.SequenceEqual(other.Reads) && OutcomeOnly == other.OutcomeOnly;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Then.AsSpan().Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder,
        base.PrintMembers(builder),
        (nameof(If), MessageContent.TextOf(If)),
        (nameof(Then), MessageContent.TextOf(Then)),
        (nameof(Else), MessageContent.TextOf(Else)));
}

/// <summary>A condition on one key, for the <see cref="Transaction.If"/> list of a transaction.</summary>
public readonly record struct Compare(Key Key, Condition Condition);

/// <summary>
/// The <see cref="Transaction"/> was applied. Check <see cref="Conflict"/> to see which of its two lists ran.
/// </summary>
/// <param name="Conflict">
/// Null if all comparisons held and <see cref="Transaction.Then"/> ran. Otherwise <see cref="Transaction.Else"/> ran,
/// and this is the key of the first comparison that failed.
/// </param>
/// <param name="Replies">One reply for each operation of the list that ran, in order.</param>
public sealed record TransactionDone(Key? Conflict, ImmutableArray<KvReply> Replies) : KvReply
{
    /// <summary>
    /// A token that covers everything this transaction read or wrote. Merge it into your session's token for later
    /// reads at <see cref="ReadTier.Session"/>. Equality ignores it.
    /// </summary>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    internal override SessionToken? SeenInShards => Seen;

    public override bool MaySendAgain => false;

    public bool Equals(TransactionDone? other) => other is not null && Conflict == other.Conflict && new BatchDone(Replies).Equals(new BatchDone(other.Replies));

    public override int GetHashCode() => HashCode.Combine(Conflict, Replies.Length);

    internal override ReplyOutcome Outcome => Conflict is null ? ReplyOutcome.Ok : ReplyOutcome.ConditionFailed;

    internal override KvReply WithoutPrefix(KeyPrefix prefix) => this with { Conflict = prefix.Remove(Conflict) };

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder, hasMembers: false, (nameof(Conflict), Conflict), (nameof(Replies), MessageContent.TextOf(Replies)));
}

/// <summary>
/// An operation of the <see cref="Transaction"/> was rejected, so none of its operations were applied.
/// </summary>
/// <param name="Key">The key of the rejected operation.</param>
/// <param name="Why">The reason why that operation was rejected.</param>
public sealed record TransactionRefused(Key Key, Rejected Why) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Rejected;

    internal override KvReply WithoutPrefix(KeyPrefix prefix) => this with { Key = prefix.Remove(Key) };
}
