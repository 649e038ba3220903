using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// The version of a key. Each shard numbers its changes in increasing order from 1, and a key's revision is the number
/// of the change that last wrote it. Revisions from different shards are not comparable.
/// </summary>
public readonly record struct Revision(long Value) : IComparable<Revision>, IParsable<Revision>
{
    /// <summary>Reads the text of <see cref="ToString"/>, or the bare <see cref="Value"/>. So ASP.NET Core can take a
    /// revision from a query, a form or a header.</summary>
    public static bool TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, out Revision result)
    {
        var isValid = long.TryParse(
            s.AsSpan(s is ['v', ..] ? 1 : 0), NumberStyles.None, CultureInfo.InvariantCulture, out var value);
        result = new(value);
        return isValid;
    }

    /// <inheritdoc cref="TryParse"/>
    /// <exception cref="FormatException">The text is not a revision.</exception>
    public static Revision Parse(string s, IFormatProvider? provider = null) => TryParse(s, provider, out var revision)
        ? revision
        : throw new FormatException("A revision must be a number that is not negative, such as 17 or v17.");

    public Revision Next() => new(Value + 1);

    public int CompareTo(Revision other) => Value.CompareTo(other.Value);

    public override string ToString() => $"v{Value}";

    public static bool operator <(Revision left, Revision right) => left.Value < right.Value;

    public static bool operator <=(Revision left, Revision right) => left.Value <= right.Value;

    public static bool operator >(Revision left, Revision right) => left.Value > right.Value;

    public static bool operator >=(Revision left, Revision right) => left.Value >= right.Value;
}

/// <summary>The base type of all replies. Use pattern matching to tell them apart.</summary>
/// <remarks>
/// <para>
/// Each request type documents its normal replies. A request can also fail with <see cref="Rejected"/> (it is invalid),
/// <see cref="Busy"/> (the store is overloaded) or <see cref="Unavailable"/> (no leader answered in time). A write can
/// also get <see cref="ReadOnly"/> (the disks are full, or the node refuses writes) or <see cref="OutcomeUnknown"/>,
/// and a session or bounded read can get <see cref="TooStale"/>.
/// </para>
/// <para>
/// <see cref="OutcomeUnknown"/> is the only failure after which the request may have been applied.
/// <see cref="MaySendAgain"/> tells you whether a retry is safe.
/// </para>
/// </remarks>
public abstract record KvReply : GroupReply
{
    private protected KvReply()
    {
    }

    /// <summary>
    /// The shard and revision that this reply reflects. To read your own writes at <see cref="ReadTier.Session"/>, use
    /// <see cref="SessionToken.After"/>, which also covers replies from several shards.
    /// </summary>
    /// <remarks>
    /// It is null if the reply did not come from one shard's data, if that shard has never been written to, and in
    /// replies from the HTTP client. Equality ignores it, because a retried write gets the same reply with a newer
    /// mark.
    /// </remarks>
    public ShardMark? Mark { get; init; }

    /// <summary>What a reply from several shards has in place of a <see cref="Mark"/>.</summary>
    internal virtual SessionToken? SeenInShards => null;

    /// <summary>The session token that the HTTP client has received with the reply, as text.</summary>
    internal string? ReceivedToken { get; init; }

    /// <summary>To a write: the shard's time when it was judged, by which the asking region opens its sessions. Null when no shard has judged it.</summary>
    internal LogTime? ShardTime { get; init; }

    /// <summary>
    /// True if the request failed, and sending it again is safe and may succeed. It is false after a final result, and
    /// after an <see cref="OutcomeUnknown"/> for a write without a <see cref="KvWrite.Id"/>, which could be applied
    /// twice.
    /// </summary>
    public abstract bool MaySendAgain { get; }

    public virtual bool Equals(KvReply? other) => base.Equals(other);

    public override int GetHashCode() => base.GetHashCode();

    /// <summary>The reply as the caller gets it. A router's own retries are safe because they reuse their session and
    /// sequence number, but the caller's are safe only under an id.</summary>
    internal KvReply FinalFor(KvRequest request) => this switch
    {
        OutcomeUnknown unknown => unknown with { IsUnsafeToRetry = request is KvWrite { Id: null } },
        ManyAnswered many when request.IsWrite && many.Replies.Any(reply => reply is OutcomeUnknown) =>
            many with
            {
                Replies = ImmutableArray.CreateRange(many.Replies, static (one, asked) => one.FinalFor(asked), request),
            },
        _ => this,
    };

    /// <summary>The reply to a request with a prefix, as the sender of the request without it expects it.</summary>
    internal virtual KvReply WithoutPrefix(KeyPrefix prefix) => this;

    internal static ShardMark? MarkOf(ShardId shard, Revision revision, ClusterId? cluster = null) =>
        revision.Value == 0 ? null : new ShardMark(shard, revision, cluster);

    internal KvReply At(ShardId shard, Revision revision, LogTime? time = null) =>
        MarkOf(shard, revision) is var mark && (mark is not null || time is not null) ? this with { Mark = mark, ShardTime = time } : this;

    internal abstract ReplyOutcome Outcome { get; }

    /// <summary>Whether the store carried the request out, even if the key was absent or a condition failed.</summary>
    internal bool IsResult => Outcome is ReplyOutcome.Ok or ReplyOutcome.Absent or ReplyOutcome.ConditionFailed;

    /// <summary>Prints nothing, so that a reply shows only the members of its own type.</summary>
    protected override bool PrintMembers(StringBuilder builder) => false;
}

/// <summary>The write was applied.</summary>
/// <param name="Revision">The key's new revision, or the revision of the deletion.</param>
public sealed record Done(Revision Revision) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}

/// <summary>The key exists. This is the reply to a <see cref="Get"/>.</summary>
/// <param name="Value">
/// The key's value. For a large value that is stored in parts it is an <see cref="ObjectHead"/>.
/// </param>
/// <param name="Revision">
/// The revision of the key's last write. Pass it to <see cref="IfRevision"/> for an optimistic update.
/// </param>
public sealed record Found(ReadOnlyMemory<byte> Value, Revision Revision) : KvReply
{
    /// <summary>
    /// The key's remaining time to live, which is always positive. It is null if the key does not expire.
    /// </summary>
    /// <remarks>
    /// It is also null for reads that go through the replicated log: a get in a <see cref="Batch"/> or
    /// <see cref="Transaction"/>, a get with a fencing token, and a <see cref="GetMany"/> of keys that are being
    /// written constantly.
    /// </remarks>
    public TimeSpan? ExpiresIn { get; init; }

    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    /// <summary>Compares by content, including the bytes of the value.</summary>
    public bool Equals(Found? other) =>
        other is not null && MessageContent.Same(Value, other.Value) && Revision == other.Revision
        && ExpiresIn == other.ExpiresIn;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Revision, Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder,
        hasMembers: false,
        (nameof(Value), Value),
        (nameof(Revision), Revision),
        (nameof(ExpiresIn), ExpiresIn));
}

/// <summary>
/// The key does not exist or has expired. As the reply to a <see cref="GetLock"/>, it means that the lock is free.
/// </summary>
public sealed record NotFound : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Absent;
}

/// <summary>A write that returns the previous value, such as <see cref="PutHash"/>, was applied.</summary>
/// <param name="Revision">The revision of the write.</param>
/// <param name="Previous">The previous value, which is empty if the key did not exist.</param>
public sealed record Replaced(Revision Revision, ReadOnlyMemory<byte> Previous) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(Replaced? other) =>
        other is not null && Revision == other.Revision && Previous.Span.SequenceEqual(other.Previous.Span);

    public override int GetHashCode() => HashCode.Combine(Revision, Previous.Length);

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, hasMembers: false, (nameof(Revision), Revision), (nameof(Previous), Previous));
}

/// <summary>The <see cref="Increment"/> was applied.</summary>
/// <param name="Revision">The key's new revision.</param>
/// <param name="Value">The counter's new value.</param>
public sealed record Counted(Revision Revision, long Value) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}

/// <summary>
/// The condition of a <see cref="CompareAndSet"/> or <see cref="CompareAndDelete"/> did not hold, and nothing was
/// changed.
/// </summary>
/// <param name="Current">The key's current revision and value, or null if the key does not exist.</param>
public sealed record ConditionFailed(PresentValue? Current) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.ConditionFailed;
}

/// <summary>The state of a key at the moment when a condition on it failed.</summary>
/// <param name="Revision">The key's revision.</param>
/// <param name="Value">
/// The key's value. It is null if the value is longer than <see cref="BytesMax"/> or does not fit into the reply to a
/// <see cref="Batch"/> or <see cref="Transaction"/>; read it with a <see cref="Get"/> in that case.
/// </param>
public sealed record PresentValue(Revision Revision, ReadOnlyMemory<byte>? Value)
{
    /// <summary>
    /// The longest value that a <see cref="ConditionFailed"/> includes: 4 KiB. The store keeps such replies for
    /// retries, so their size is limited.
    /// </summary>
    public const int BytesMax = 4096;

    public bool Equals(PresentValue? other) =>
        other is not null && Revision == other.Revision && Value.HasValue == other.Value.HasValue
        && Value.GetValueOrDefault().Span.SequenceEqual(other.Value.GetValueOrDefault().Span);

    public override int GetHashCode() => HashCode.Combine(Revision, Value.GetValueOrDefault().Length);

    private bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, hasMembers: false, (nameof(Revision), Revision), (nameof(Value), Value));
}

/// <summary>A part of a restore was judged.</summary>
/// <param name="Rows">So many of the restore's rows are in the shard. Other than the sender expects: go on from there.</param>
internal sealed record Restored(long Rows) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}

/// <summary>The shard is not Serving in the group that judged the request, which is at <paramref name="Number"/>.</summary>
internal sealed record WrongShard(ConfigNumber Number) : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}

/// <param name="Hint">Null when the replica knows of no leader.</param>
internal sealed record NotLeader(NodeName? Hint) : KvReply
{
    /// <summary>A write that is refused so was never in the replica's log. False: it may have been, and may be applied yet.</summary>
    public bool NothingDone { get; init; }

    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}

/// <summary>
/// A read at <see cref="ReadTier.Session"/> or <see cref="ReadTier.Bounded"/> found no replica that was recent enough
/// before the deadline, or was sent to a read-only node that is cut off. Retry, or use a weaker tier.
/// </summary>
/// <param name="Hint">
/// The leader's node, which nodes use to redirect a read. It is null in the replies that applications get.
/// </param>
public sealed record TooStale(NodeName? Hint) : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}

/// <summary>
/// The store is overloaded or has reached a limit, and did not apply the request. Retry after a pause.
/// </summary>
/// <param name="RetryAfter">How long to wait before retrying.</param>
public sealed record Busy(TimeSpan RetryAfter) : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Busy;
}

/// <summary>
/// The request was not applied, because no leader answered before the deadline or this node is not accepting requests.
/// It is safe to retry.
/// </summary>
/// <remarks>
/// If this request was itself a retry, an earlier attempt may still have been applied. Keep the same
/// <see cref="KvWrite.Id"/>.
/// </remarks>
/// <param name="Reason">A description for people, with the remedy if there is one. Do not parse it.</param>
public sealed record Unavailable(string Reason) : KvReply
{
    /// <summary>The end of the reason if the write has an id.</summary>
    internal const string RetryAdvice = ", and you can retry with the same id";

    public override bool MaySendAgain => true;

    /// <summary>Applications cannot set it, so it is left out when replies are compared.</summary>
    internal UnavailableCause Cause { get; init; }

    public bool Equals(Unavailable? other) => other is not null && base.Equals(other) && Reason == other.Reason;

    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Reason);

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}

/// <summary>
/// The write was not applied, because too many of the nodes that hold the key are out of disk space. Reads still work.
/// Retry when space has been freed. A node that refuses all writes gives this reply too, with
/// <see cref="NodeRefusesWrites"/> set.
/// </summary>
/// <param name="Reason">A description for people, which says what to do. Do not parse it.</param>
public sealed record ReadOnly(string Reason) : KvReply
{
    /// <summary>
    /// True if the node has the setting <c>sharded-kv.node.refuse-writes</c>. A retry there never succeeds, so send the
    /// write to another node.
    /// </summary>
    public bool NodeRefusesWrites { get; init; }

    public override bool MaySendAgain => !NodeRefusesWrites;

    internal override ReplyOutcome Outcome => NodeRefusesWrites ? ReplyOutcome.Rejected : ReplyOutcome.NoRoom;
}

/// <summary>
/// The write may or may not have been applied, and may still be applied later. This happens when the deadline passes or
/// a node is lost while the write is in progress.
/// </summary>
/// <remarks>If the write has a <see cref="KvWrite.Id"/>, send it again with the same id to get its result.</remarks>
/// <param name="Reason">A description for people. Do not parse it.</param>
public sealed record OutcomeUnknown(string Reason) : KvReply
{
    /// <summary>The end of a reason that is of use only to callers who have chosen the id.</summary>
    internal const string RetryAdvice = "; send it again with the same id";

    /// <summary>
    /// False if the write had no <see cref="KvWrite.Id"/>, because sending it again could apply it twice.
    /// </summary>
    public override bool MaySendAgain => !IsUnsafeToRetry;

    internal bool IsUnsafeToRetry { get; init; }

    public bool Equals(OutcomeUnknown? other) => other is not null && Reason == other.Reason;

    public override int GetHashCode() => Reason.GetHashCode(StringComparison.Ordinal);

    internal override ReplyOutcome Outcome => ReplyOutcome.Unknown;
}

/// <summary>
/// The request is invalid or not allowed, and was not applied. Sending it again unchanged does not help until the cause
/// is removed.
/// </summary>
/// <param name="Reason">The cause, for programs.</param>
/// <param name="Detail">A description for people. Do not parse it.</param>
public sealed record Rejected(RejectReason Reason, string Detail) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Rejected;
}
