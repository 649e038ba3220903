using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Validates a batch before the region accepts it.</summary>
internal static class BatchRules
{
    private const string Together =
        ". Keys with the same text in braces are in one shard, such as {cart17}/items and {cart17}/owner";

    /// <returns>The rejection, or null if the batch passes the checks that need no cluster state.</returns>
    public static Rejected? Refusal(Batch batch)
    {
        if (batch.Operations.IsDefaultOrEmpty)
        {
            return Malformed("the batch is empty; it takes at least one operation");
        }

        if (batch.Operations.Length > Batch.OperationsMax)
        {
            return new(RejectReason.BatchBounds, $"the batch has {batch.Operations.Length} operations, at most {Batch.OperationsMax} are allowed; nothing was done. Send it in parts");
        }

        if (PartRules.Refusal(batch.Operations, "batch") is { } refused)
        {
            return refused;
        }

        var bytes = BatchCodec.SizeOf(batch);
        return bytes > Batch.BytesMax
            ? new(RejectReason.BatchBounds, $"the batch has {bytes} bytes, at most {Batch.BytesMax} are allowed; nothing was done. Send it in parts")
            : null;
    }

    /// <param name="first">The shard of the first operation.</param>
    /// <returns>The rejection, or null if all keys are in that shard.</returns>
    public static Rejected? Refusal(Batch batch, Configuration configuration, ShardAssignment first, KeyHashing hashing)
    {
        foreach (var operation in batch.Operations)
        {
            var place = operation.PlaceBy(hashing);
            if (!first.Range.Contains(place))
            {
                return new(
                    RejectReason.SeveralShards,
                    $"the keys {batch.Key} and {operation.Key} are in different shards ({first.Shard} and "
                    + $"{configuration.Find(place)!.Shard}), but all keys of a batch must be in one; nothing was done"
                    + (hashing == KeyHashing.Tag ? Together : ""));
            }
        }

        return null;
    }

    private static Rejected Malformed(string detail) => new(RejectReason.Malformed, detail);
}
