using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It is a client of the store, and waits for it as its callers would.

/// <summary>Gives a client's request of a restore to its shard, in parts that fit into the log.</summary>
internal static class RestoreParts
{
    /// <returns>How many rows the shard has received, or why it has refused the first part.</returns>
    /// <remarks>Parts that are sent together share log entries and syncs. A part behind one that has failed, or that
    /// overtakes another, changes nothing, and the client continues from the count in the answer.</remarks>
    public static async Task<KvReply> AskAsync(Restore whole, Func<Restore, Task<KvReply>> ask)
    {
        var replies = await Task.WhenAll(Divide(whole, Restore.BulkBytesMax).Select(ask)).ConfigureAwait(false);
        return replies[0] is Restored ? replies.OfType<Restored>().MaxBy(restored => restored.Rows)! : replies[0];
    }

    private static List<Restore> Divide(Restore whole, int bytesMax)
    {
        if (RestoreCodec.SizeOf(whole) <= bytesMax)
        {
            return [whole];
        }

        var (parts, rows) = (new List<Restore>(), whole.Packed);
        for (int first = 0, end = 0; first < rows.Count; first = end)
        {
            for (var bytes = RestoreCodec.HeadBytesMax; end < rows.Count; end++)
            {
                bytes += WireWriter.SizeOfMessage(rows[end].Length);
                if (bytes > bytesMax && end > first)
                {
                    break;
                }
            }

            parts.Add(whole with { After = whole.After + first, Packed = rows.Slice(first, end - first) });
        }

        return parts;
    }
}
