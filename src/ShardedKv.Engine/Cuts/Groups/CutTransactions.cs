using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Cuts;

/// <summary>Completes, in an export, the transactions that were decided at the instant of a cut but not yet applied by
/// all their shards.</summary>
/// <remarks>A transaction takes effect when it is decided, and its other keys are locked until they have their new
/// values. So an export shows those values if the cut has the decision, and the old ones if it does not. Waiting for
/// transactions to end would hold writes for much longer.</remarks>
internal static class CutTransactions
{
    /// <summary>The limit for the decisions of one group, which must fit into one message. It is exceeded only while
    /// some shard cannot apply its parts.</summary>
    private const int DecisionBytesMax = 512 << 10;

    private const int DecisionOverheadBytes = 28;

    /// <summary>The values that exist only in the export get revisions this far above the shard's. The cluster may
    /// assign the next revisions to other writes, and a revision must never name two values of a key.</summary>
    private const long RevisionGap = 100_000_000_000;

    /// <summary>Lists the decisions in a snapshot that other shards have not yet confirmed.</summary>
    /// <returns>Null if they exceed the size limit.</returns>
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

    /// <summary>Applies the prepared parts that wait for these decisions, without changing the store.</summary>
    /// <param name="time">The shard's time in the snapshot.</param>
    /// <returns>The resulting writes and the shard's revision after them, or null if there was nothing to
    /// apply.</returns>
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
            // The part must contain the waiting key, which is the same check that a Settle step makes.
            if (shard.Transactions.Prepared.TryGetValue(transaction, out var part)
                && TransactionCodec.Read(part.Step)!.PartKeys.Any(key => key.Span.SequenceEqual(waiting.Span)))
            {
                TransactionWrites.Finish(transaction, decision, shard, time, limits, scope);
            }
        }

        return shard.Revision == start ? null : (scope.Batch, shard.Revision);
    }
}
