using System.Collections.Immutable;
using System.Text;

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

    // The time that a found key has left is not compared, because a repeated reply may not have it.
    internal static IEqualityComparer<KvReply> Same { get; } = EqualityComparer<KvReply>.Create((left, right) => (left, right) switch
    {
        (Found one, Found other) => one.Revision == other.Revision && one.Value.Span.SequenceEqual(other.Value.Span),
        _ => Equals(left, right),
    });

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, hasMembers: false, (nameof(Replies), MessageContent.TextOf(Replies)));
}
