using System.Collections.Immutable;

namespace ShardedKv.Core.Requests;

/// <summary>The answer to a <see cref="GetMany"/> or a <see cref="PutMany"/>, also when some of its keys have failed.</summary>
/// <param name="Replies">What each key would have been answered by itself, in the order of the request. Each says for itself what may be sent again.</param>
public sealed record ManyAnswered(ImmutableArray<KvReply> Replies) : KvReply
{
    /// <summary>Of each shard a state that has all that was read and written here, for reads with <see cref="ReadTier.Session"/> that are to be no older.</summary>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    public override bool MaySendAgain => false;

    public bool Equals(ManyAnswered? other) => other is not null && Replies.SequenceEqual(other.Replies, BatchDone.Same) && Seen.Equals(other.Seen) && base.Equals(other);

    public override int GetHashCode() => Replies.Length;
}
