using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Shows a transaction's writes in reads of the store. A projection's handler needs that also for plain keys,
/// or its results would depend on where a batch of events ends.</summary>
internal static class UncommittedRows
{
    /// <summary>What the running handler has written in a range of a view. It is empty outside of handlers.</summary>
    /// <returns>In the order of the keys. A null value stands for a deletion.</returns>
    public static List<(Key Key, ReadOnlyMemory<byte>? Value)> OfHandler(KvStore view, KeyRange range) =>
        KvTransaction.Ambient is not { } transaction ? []
        : view.Options.Prefix is { } prefix
            ? transaction.WritesIn(prefix.Add(range)).ConvertAll(write => (prefix.Remove(write.Key), write.Value))
            : transaction.WritesIn(range).FindAll(write => !ReservedKeys.Contains(write.Key.Span));

    /// <param name="found">Null if the handler has deleted the key.</param>
    /// <returns>False unless a handler is running, and has written the key.</returns>
    public static bool TryReadOfHandler(this KvStore view, string key, out Found? found)
    {
        found = null;
        return KvTransaction.Ambient is { } transaction
            && transaction.TryGetWritten(((IScopedStore)view).WholeKeyOf(TextKeys.Of(key)), out found);
    }

    /// <summary>Lists stored rows as if the writes were committed. Those have no revision yet.</summary>
    /// <param name="writes">Is called when the listing begins.</param>
    public static async IAsyncEnumerable<ScannedRow> With(
        this IAsyncEnumerable<ScannedRow> stored, Func<List<(Key Key, ReadOnlyMemory<byte>? Value)>> writes)
    {
        var written = writes();
        var replaced = written.Select(write => write.Key).ToHashSet();
        var waiting = new Queue<ScannedRow>(written.Where(write => write.Value is not null)
            .Select(write => new ScannedRow(write.Key, default, write.Value!.Value)));
        await foreach (var row in stored.ConfigureAwait(false))
        {
            while (waiting.TryPeek(out var put) && put.Key < row.Key)
            {
                yield return waiting.Dequeue();
            }

            if (!replaced.Contains(row.Key))
            {
                yield return row;
            }
        }

        foreach (var put in waiting)
        {
            yield return put;
        }
    }
}
