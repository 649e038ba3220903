using System.Collections.Immutable;

namespace ShardedKv.Core.Requests;

/// <summary>
/// The <see cref="Batch"/> was run. Check each of the replies, because individual operations can fail.
/// </summary>
/// <param name="Replies">One reply for each operation, in the order of the operations.</param>
public sealed record BatchDone(ImmutableArray<KvReply> Replies) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(BatchDone? other) => other is not null && Replies.SequenceEqual(other.Replies, Same);

    public override int GetHashCode() => Replies.Length;

    // Values are compared by their bytes, as those of a Replaced are: a Found alone leaves that to its reader.
    internal static IEqualityComparer<KvReply> Same { get; } = EqualityComparer<KvReply>.Create((left, right) => (left, right) switch
    {
        (Found one, Found other) => one.Revision == other.Revision && one.Value.Span.SequenceEqual(other.Value.Span),
        _ => Equals(left, right),
    });

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
