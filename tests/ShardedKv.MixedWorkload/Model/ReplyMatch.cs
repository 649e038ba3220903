using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Model;

/// <summary>Compares replies, leaving out wording and what an API does not report.</summary>
internal static class ReplyMatch
{
    /// <summary>Whether a reply says the same as the whole one, as far as its request has asked.</summary>
    public static bool Fits(KvRequest request, KvReply whole, KvReply told) =>
        request is Transaction { OutcomeOnly: true } && whole is TransactionDone a
        && told is TransactionDone { Replies: [] } b
            ? a.Conflict == b.Conflict
            : Same(whole, told);

    private static bool Same(KvReply one, KvReply other) => (one, other) switch
    {
        (NotFound, NotFound) => true,
        (Done a, Done b) => Same(a.Revision, b.Revision),
        (Found a, Found b) => Same(a.Revision, b.Revision) && Same(a.Value, b.Value),
        (Counted a, Counted b) => Same(a.Revision, b.Revision) && a.Value == b.Value,
        (Replaced a, Replaced b) => Same(a.Revision, b.Revision) && Same(a.Previous, b.Previous),
        (ConditionFailed { Current: { } a }, ConditionFailed { Current: { } b }) =>
            Same(a.Revision, b.Revision) && (a.Value is not { } x || b.Value is not { } y || Same(x, y)),
        (ConditionFailed a, ConditionFailed b) => a.Current is null && b.Current is null,
        (Rejected a, Rejected b) => a.Reason == b.Reason,
        (BatchDone a, BatchDone b) => Same(a.Replies, b.Replies),
        (ManyAnswered a, ManyAnswered b) => Same(a.Replies, b.Replies),
        (TransactionDone a, TransactionDone b) => a.Conflict == b.Conflict && Same(a.Replies, b.Replies),
        (TransactionRefused a, TransactionRefused b) => a.Key == b.Key && a.Why.Reason == b.Why.Reason,
        (RangeDeleted a, RangeDeleted b) => a.Count == b.Count,
        (RangePartlyDeleted a, RangePartlyDeleted b) => a.Count == b.Count && a.Why.Reason == b.Why.Reason,
        _ => false,
    };

    private static bool Same(Revision one, Revision other) => one == other || one.Value == 0 || other.Value == 0;

    private static bool Same(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) =>
        one.Span.SequenceEqual(other.Span) || Values.Text(one) == Values.Text(other);

    private static bool Same(ImmutableArray<KvReply> one, ImmutableArray<KvReply> other) =>
        one.Length == other.Length && one.Zip(other).All(pair => Same(pair.First, pair.Second));
}
