using System.Collections.Immutable;
using ShardedKv.Core.Entities;

namespace ShardedKv.Core.Requests;

/// <summary>Estimates how many bytes of memory a request or a reply takes.</summary>
internal static class PayloadSize
{
    /// <summary>The objects of one operation, row or change, without its key and value.</summary>
    private const int ItemBytes = 128;

    /// <param name="request">Need not be valid.</param>
    public static long Of(KvRequest? request)
    {
        if (request is null)
        {
            return ItemBytes;
        }

        var operands = request.Operands;
        var own = ItemBytes + request.Key.Memory.Length + operands.Value.Length + operands.ComparedBytes;
        return request.Type.IsOperation ? own : own + request.OtherBytes + request.Parts.Sum(Of);
    }

    public static long Of(KvReply reply) => ItemBytes + reply switch
    {
        Found found => found.Value.Length,
        EntityAnswer answer => answer.Encoded.Length,
        Replaced replaced => replaced.Previous.Length,
        ConditionFailed { Current.Value: { } value } => value.Length,
        BatchDone done => Sum(done.Replies, Of),
        TransactionDone done => Sum(done.Replies, Of),
        ManyAnswered many => Sum(many.Replies, Of),
        Scanned scanned => Sum(scanned.Rows, OfRow),
        Collections.LookedUp page => Sum(page.Rows, OfRow) + Sum(page.Uncovered, OfRow),
        Watched watched => Sum(
            watched.Changes, static change => ItemBytes + change.Key.Memory.Length + (change.Value?.Length ?? 0)),
        _ => 0,
    };

    /// <summary>Whether a write's reply can hold whole values. Unlike a read's, it cannot be dropped.</summary>
    public static bool ReturnsValues(KvRequest request) => request.Type.IsOperation
        ? request.Type.Gives == ReplyShape.PreviousValue
        : request.Parts.Any(static part => part is { Type.ReturnsValue: true });

    /// <param name="bytesOf">The length of an item's key and value.</param>
    public static long OfItems<T>(ImmutableArray<T> items, Func<T, long> bytesOf) =>
        OfItems(items.AsSpan().Length, Sum(items, bytesOf));

    /// <param name="bytes">The length of all keys and values.</param>
    public static long OfItems(int count, long bytes) => ((long)ItemBytes * count) + bytes;

    private static long OfRow(ScannedRow row) => ItemBytes + row.Key.Memory.Length + row.Value.Length;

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
