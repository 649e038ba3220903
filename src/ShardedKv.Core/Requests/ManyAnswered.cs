using System.Collections.Immutable;
using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>
/// The reply to a <see cref="GetMany"/> or <see cref="PutMany"/>. Check each of the replies, because individual keys
/// can fail.
/// </summary>
/// <param name="Replies">
/// One reply for each key, in the order of the request. Each has its own <see cref="KvReply.MaySendAgain"/>.
/// </param>
public sealed record ManyAnswered(ImmutableArray<KvReply> Replies) : KvReply
{
    /// <summary>
    /// A token that covers everything this request read or wrote. Merge it into your session's token for later reads at
    /// <see cref="ReadTier.Session"/>.
    /// </summary>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    internal override SessionToken? SeenInShards => Seen;

    public override bool MaySendAgain => false;

    public bool Equals(ManyAnswered? other) => other is not null && Replies.SequenceEqual(other.Replies, BatchDone.Same) && Seen.Equals(other.Seen) && base.Equals(other);

    public override int GetHashCode() => Replies.Length;

    /// <summary>That of the first key for which the request was not carried out.</summary>
    internal override ReplyOutcome Outcome => Replies.Select(reply => reply.Outcome)
        .FirstOrDefault(outcome => outcome is not (ReplyOutcome.Ok or ReplyOutcome.Absent), ReplyOutcome.Ok);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, hasMembers: false, (nameof(Replies), MessageContent.TextOf(Replies)));
}
