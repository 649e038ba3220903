using System.Collections.Immutable;

namespace ShardedKv.Core.Requests;

/// <summary>Estimates how many bytes of memory a request or a reply takes.</summary>
internal static class PayloadSize
{
    /// <summary>The objects of one operation, row or change, without its key and value.</summary>
    private const int ItemBytes = 128;

    /// <param name="request">Need not be valid.</param>
    public static long Of(KvRequest? request) => ItemBytes + (request?.Key.Memory.Length ?? 0) + request switch
    {
        Put put => put.Value.Length,
        Append append => append.Value.Length,
        PutHash hash => hash.Value.Length,
        CompareAndSet set => set.Value.Length + Of(set.Condition),
        CompareAndDelete delete => Of(delete.Condition),
        Batch batch => Sum(batch.Operations, Of),
        PutMany many => Sum(many.Puts, Of),
        GetMany many => Sum(many.Keys, static key => ItemBytes + key.Memory.Length),
        Transaction transaction => Sum(transaction.Then, Of) + Sum(transaction.Else, Of)
            + Sum(transaction.If, static compare => ItemBytes + compare.Key.Memory.Length + Of(compare.Condition)),
        Restore restore => Sum(restore.Rows, static row => ItemBytes + row.Key.Memory.Length + row.Value.Length),
        _ => 0,
    };

    public static long Of(KvReply reply) => ItemBytes + reply switch
    {
        Found found => found.Value.Length,
        Replaced replaced => replaced.Previous.Length,
        ConditionFailed { Current.Value: { } value } => value.Length,
        BatchDone done => Sum(done.Replies, Of),
        TransactionDone done => Sum(done.Replies, Of),
        ManyAnswered many => Sum(many.Replies, Of),
        Scanned scanned => Sum(scanned.Rows, static row => ItemBytes + row.Key.Memory.Length + row.Value.Length),
        Watched watched => Sum(
            watched.Changes, static change => ItemBytes + change.Key.Memory.Length + (change.Value?.Length ?? 0)),
        _ => 0,
    };

    /// <summary>Whether a write's reply can hold whole values. Unlike a read's, it cannot be dropped.</summary>
    public static bool ReturnsValues(KvRequest request) => request switch
    {
        PutHash => true,
        Batch batch => batch.Operations.Any(ReturnsValue),
        Transaction transaction => transaction.Then.Any(ReturnsValue) || transaction.Else.Any(ReturnsValue),
        _ => false,
    };

    private static bool ReturnsValue(KvRequest operation) => operation is Get or PutHash;

    private static long Of(Condition? condition) => condition is IfValue expected ? expected.Value.Length : 0;

    private static long Sum<T>(ImmutableArray<T> items, Func<T, long> sizeOf)
    {
        var bytes = 0L;
        foreach (var item in items.AsSpan())
        {
            bytes += sizeOf(item);
        }

        return bytes;
    }
}
