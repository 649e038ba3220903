using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;

namespace ShardedKv.Engine.Transactions;

/// <summary>Validates a transaction before the region accepts it.</summary>
internal static class TransactionRules
{
    /// <returns>The rejection, or null if the transaction passes the checks that need no cluster state.</returns>
    public static Rejected? Refusal(Transaction transaction)
    {
        if (transaction.If.IsDefault || transaction.Then.IsDefault || transaction.Else.IsDefault
            || transaction is { If: [], Then: [], Else: [], Reads: [] })
        {
            return Malformed(
                "the transaction is empty; it needs a comparison or an operation, and unused lists must be empty, "
                + "not default");
        }

        var count = transaction.If.Length + transaction.Then.Length + transaction.Else.Length;
        count = Math.Max(count, transaction.Reads.Length);
        if (count > Transaction.OperationsMax)
        {
            return new(RejectReason.BatchBounds, $"the transaction has {count} comparisons and operations, at most {Transaction.OperationsMax} are allowed; nothing was done");
        }

        if (transaction.If.Any(compare => compare.Condition is null || compare.Key.Memory.IsEmpty))
        {
            return Malformed("a comparison of the transaction lacks its key or its condition");
        }

        if (PartRules.Refusal(transaction.Then.Concat(transaction.Else), "transaction") is { } refused)
        {
            return refused;
        }

        var bytes = TransactionCodec.SizeOf(TransactionCodec.StepOf(transaction));
        return bytes > Transaction.BytesMax
            ? new(
                RejectReason.BatchBounds,
                $"the transaction has {bytes} bytes, at most {Transaction.BytesMax} are allowed; nothing was done")
            : null;
    }

    private static Rejected Malformed(string detail) => new(RejectReason.Malformed, detail);
}
