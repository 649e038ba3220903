using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Cuts;

/// <summary>Makes whole the transactions that a cut has caught between their decision and their last shard.</summary>
/// <remarks>A transaction takes effect when it is decided, and its other keys are locked until they have their new
/// values. So an export shows those values if the cut has the decision, and the old ones if it does not. Waiting for
/// transactions to end would hold writes for much longer.</remarks>
internal static class CutTransactions
{
    /// <summary>The decisions of one group fit into a message of this size. There are more only while a shard cannot
    /// take their results.</summary>
    private const int DecisionBytesMax = 512 << 10;

    private const int DecisionOverheadBytes = 28;

    /// <summary>The cluster may give the next revisions to other writes. So the values that only an export has
    /// get revisions this far above, so that a revision never names two values of a key.</summary>
    private const long RevisionGap = 100_000_000_000;

    /// <returns>Null if there are too many.</returns>
    public static ImmutableArray<CutDecision>? DecisionsOf(ImmutableArray<OwnedShard> shards, IStoreSnapshot snapshot)
    {
        var (decisions, bytes) = (ImmutableArray.CreateBuilder<CutDecision>(), 0);
        foreach (var prefix in shards.Select(shard => StoreKeys.OfKind(shard.LockPrefix, StoreKeys.DecidedKind)))
        {
            foreach (var (stored, row) in snapshot.Scan(prefix, StoreKeys.EndOf(prefix)))
            {
                var decided = TransactionRows.ReadDecided(row);
                foreach (var key in decided.Decision is Decision.Then or Decision.Else ? decided.Waiting : [])
                {
                    decisions.Add(new CutDecision(StoreKeys.TransactionOf(stored.Span), decided.Decision, Key.Of(key)));
                    if ((bytes += DecisionOverheadBytes + key.Length) > DecisionBytesMax)
                    {
                        return null;
                    }
                }
            }
        }

        return decisions.ToImmutable();
    }

    /// <summary>Applies the parts that wait for these decisions, without changing the store.</summary>
    /// <param name="time">The shard's.</param>
    /// <returns>The writes that this makes and the shard's revision after them, or null if no part was
    /// waiting.</returns>
    public static (StoreBatch Writes, Revision Revision)? Finish(
        ShardId id, ShardRecord record, ImmutableArray<CutDecision> decisions, LogTime time, StoreLimits limits,
        IStoreSnapshot snapshot)
    {
        if (decisions.IsEmpty)
        {
            return null;
        }

        var start = new Revision(record.Revision.Value + RevisionGap);
        var shard = new ShardGeneration(id, record with { Revision = start });
        shard.Values.Load(snapshot);
        shard.Transactions.Load(snapshot);
        using var scope = new ApplyScope(snapshot) { Level = FeatureLevels.Known };
        foreach (var (transaction, decision, waiting) in decisions)
        {
            // The comparison of keys is that of a Settle step.
            if (shard.Transactions.Prepared.TryGetValue(transaction, out var part)
                && TransactionCodec.Read(part.Step)!.PartKeys.Any(key => key.Span.SequenceEqual(waiting.Span)))
            {
                TransactionWrites.Finish(transaction, decision, shard, time, limits, scope);
            }
        }

        return shard.Revision == start ? null : (scope.Batch, shard.Revision);
    }
}
