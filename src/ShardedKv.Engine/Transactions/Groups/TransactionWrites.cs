using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>What a transaction does to one shard.</summary>
/// <remarks>
/// <para>Transactions wait for locks in the order of the shards, so no two can wait for each other for ever. All shards but the last one lock their keys; the last one, whose
/// entry knows what the others have said, decides and does its own part at once. Then the others do theirs.</para>
/// <para>Where nobody is left to go on, each shard that is prepared asks the one that decides (<see cref="StepKind.Settle"/>). Has that decided nothing, it never will: it notes so, for as long as
/// a late step could come (<see cref="TransactionRows.DueOf(DecidedTransaction, StoreLimits)"/>).</para>
/// <para>In a parallel commit the last shard prepares too, and every shard may decide
/// (<see cref="ParallelCommitRules"/>).</para>
/// </remarks>
internal static class TransactionWrites
{
    /// <summary>At once; the next look finds the others.</summary>
    private const int FoundMax = 256;

    /// <summary>Whether another transaction has locked a key of the request: it has to wait.</summary>
    public static bool IsHeldUp(in RequestView request, ShardGeneration shard)
    {
        var transactions = shard.Transactions;
        if (!transactions.HasLocks)
        {
            return false;
        }

        var own = request.Step?.Transaction ?? default;
        foreach (var key in LoggedFootprint.KeysOf(request))
        {
            if (transactions.IsLocked(key.Span, own))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether this is the commit of an attempt that a participant has had aborted. That does not decide the
    /// transaction: its coordinator begins another attempt.</summary>
    public static bool IsAbortedAttempt(in RequestView request, ShardGeneration shard) =>
        shard.Transactions.Decided.Count > 0
        && request.Step is { Kind: StepKind.Commit, IsAttempt: true } step
        && step.Decision != Decision.Abort
        && shard.Transactions.Decided.GetValueOrDefault(step.Transaction)?.Decision == Decision.Abort;

    public static StoredReply Apply(in RequestView request, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (request.Step is not { } step)
        {
            return StoredReply.Rejected(RejectReason.Malformed);
        }

        if (step.PartKeys.Any(key => !shard.Range.Contains(RoutingKey.Of(key.Span, limits.Hashing))))
        {
            return StoredReply.Rejected(RejectReason.SeveralShards);
        }

        if (step.PartKeys.Any(key => key.Length == 0 || key.Length > limits.KeyBytesMax))
        {
            return StoredReply.Rejected(RejectReason.KeyBounds);
        }

        if (step is { Kind: StepKind.Commit, IsAttempt: true, Decision: Decision.Abort })
        {
            return StoredReply.Rejected(RejectReason.LockLost);
        }

        return (step.Kind switch
        {
            StepKind.Commit when step.IsAttempt => Commit(step, request.Key, shard, time, limits, scope) with
            {
                Attempt = step.Transaction,
                FoundBytes = step.Found,
            },
            StepKind.Commit => Commit(step, request.Key, shard, time, limits, scope),
            StepKind.Prepare => Prepare(step, request.Value, shard, time, limits, scope),
            StepKind.Resolve => Resolve(step, request.Key, shard, time, limits, scope),
            StepKind.Settle => Settle(step, request.Key, shard, time, scope),
            StepKind.Ask => new StepResult(shard.Transactions.Prepared.ContainsKey(step.Transaction) ? Decision.Abort : Decision.None),
            _ => Confirm(step, shard, time, limits, scope),
        }).ToStored();
    }

    /// <summary>Does a prepared part as it was decided, and unlocks its keys.</summary>
    public static StepResult Finish(
        Guid transaction, Decision decision, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        var prepared = shard.Transactions.Prepared[transaction].View;
        var replies = new List<StoredReply>();
        (Key Key, StoredReply Why)? refused = null;
        if (decision is Decision.Then or Decision.Else)
        {
            var operations = decision == Decision.Then ? prepared.Then : prepared.Else;
            refused = Do(operations, replies, shard, time, limits, scope, isDecided: true);
        }

        // What was prepared can be done, unless a restore has written over it meanwhile.
        shard.Transactions.Release(transaction, prepared, scope.Batch);
        return new StepResult(decision) { Replies = replies, ThenRefused = refused };
    }

    private static StepResult Commit(StepView step, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (shard.Transactions.Decided.TryGetValue(step.Transaction, out var before))
        {
            return new StepResult(before.Decision);
        }

        var compared = Compare(step, shard, time, scope);
        var decision = compared.Conflict is null ? step.Decision : Decision.Else;
        if (decision == Decision.Then ? step.ThenIsRefused : step.ElseIsRefused)
        {
            return compared with { Decision = Decision.Abort };
        }

        var replies = new List<StoredReply>();
        if (Do(decision == Decision.Then ? step.Then : step.Else, replies, shard, time, limits, scope) is { } refused)
        {
            return decision == Decision.Then
                ? compared with { Decision = Decision.Abort, ThenRefused = refused }
                : compared with { Decision = Decision.Abort, ElseRefused = refused };
        }

        if (step.Keys.Count > 0)
        {
            List<ReadOnlyMemory<byte>> waiting = [.. step.Keys.Select(other => (ReadOnlyMemory<byte>)other.ToArray())];
            shard.Transactions.Decide(step.Transaction, new(time, key.ToArray(), decision, waiting), scope);
        }

        return compared with { Decision = decision, Replies = replies };
    }

    private static StepResult Prepare(StepView step, ReadOnlyMemory<byte> bytes, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (step.IsAttempt && shard.Transactions.Decided.ContainsKey(step.Transaction))
        {
            // Its coordinator has given up, or another shard of a parallel commit has.
            return new StepResult(Decision.Abort);
        }

        if (ParallelCommitRules.ReservedNameOf(step) is { } name
            && !shard.Sessions(scope).CanReserve(name, time, limits, scope.Level))
        {
            // This may be a retry. The coordinator finds out with an ordinary commit.
            return new StepResult(Decision.Abort);
        }

        var compared = Compare(step, shard, time, scope);
        var (then, otherwise) = (Try(step.Then, shard, time, limits, scope), Try(step.Else, shard, time, limits, scope));
        shard.Transactions.Prepare(step, bytes.Span, time, scope);
        return compared with { ThenRefused = then, ElseRefused = otherwise };
    }

    private static StepResult Resolve(
        StepView step, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (!shard.Transactions.Prepared.ContainsKey(step.Transaction))
        {
            if (step.IsAttempt)
            {
                var givenUp = new DecidedTransaction(time, key.ToArray(), Decision.None, []);
                shard.Transactions.Decide(step.Transaction, givenUp, scope);
            }

            return new StepResult(Decision.None);
        }

        if (step.IsParallel)
        {
            ParallelCommitRules.Decide(step, key, shard, time, scope);
        }

        // A retry's commit will get the answer under a reserved id, so it must read like the answer to a commit.
        var done = Finish(step.Transaction, step.Decision, shard, time, limits, scope);
        return step.Reserved is null ? done : done with { Attempt = step.Transaction, FoundBytes = step.Found };
    }

    private static StepResult Settle(StepView step, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (!shard.Transactions.Decided.TryGetValue(step.Transaction, out var decided))
        {
            decided = new DecidedTransaction(time, key.ToArray(), Decision.Abort, []);
            shard.Transactions.Decide(step.Transaction, decided, scope);
        }

        // A part that the decision does not wait for is of another transaction that was sent under the same id, and refused.
        var isPart = step.Keys.Count == 0 || decided.Waiting.Any(waiting => step.Keys.Exists(asking => asking.Span.SequenceEqual(waiting.Span)));
        return new StepResult(isPart ? decided.Decision : Decision.Abort) { FoundBytes = decided.Found };
    }

    /// <summary>That it was aborted is kept for as long as somebody may still want to commit.</summary>
    private static StepResult Confirm(StepView step, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (shard.Transactions.Decided.TryGetValue(step.Transaction, out var decided))
        {
            var left = decided.Waiting.Where(key => !step.Keys.Exists(confirmed => confirmed.Span.SequenceEqual(key.Span))).ToList();
            if (left.Count > 0)
            {
                shard.Transactions.Decide(step.Transaction, decided with { Waiting = left }, scope);
            }
            else if (decided.Decision != Decision.Abort || TransactionRows.DueOf(decided, limits) <= time)
            {
                shard.Transactions.Forget(step.Transaction, scope.Batch);
            }
        }

        return new StepResult(Decision.None);
    }

    /// <summary>What of these shards' transactions nobody seems to go on with.</summary>
    /// <param name="now">The group's log time.</param>
    public static List<UnfinishedTransaction> Find(ImmutableArray<OwnedShard> shards, StoreLimits limits, LogTime now, IStoreSnapshot snapshot)
    {
        var found = new List<UnfinishedTransaction>();
        foreach (var shard in shards)
        {
            var time = now.After(shard.TimeOffset);
            foreach (var (stored, row) in Rows(StoreKeys.PreparedKind))
            {
                var (id, part) = (StoreKeys.TransactionOf(stored.Span), TransactionRows.ReadPrepared(row));
                if (TransactionRows.DueOf(id, part) <= time
                    && TransactionCodec.Read(part.Step) is { Keys.Count: > 0 } step)
                {
                    Key[] keys = [.. step.PartKeys.Select(Key.Of).Distinct()];
                    ImmutableArray<Key> deciders =
                        step.IsParallel ? [keys[0], .. step.Keys.Select(Key.Of)] : [Key.Of(step.Keys[0])];
                    found.Add(new UnfinishedTransaction(keys[0], id, deciders, [.. keys]) { Reserved = step.Reserved });
                }
            }

            foreach (var (stored, row) in Rows(StoreKeys.DecidedKind))
            {
                var decision = TransactionRows.ReadDecided(row);
                if (TransactionRows.DueOf(decision, limits) <= time)
                {
                    found.Add(new UnfinishedTransaction(Key.Of(decision.Key), StoreKeys.TransactionOf(stored.Span), [], [.. decision.Waiting.Select(Key.Of)]));
                }
            }

            IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Rows(byte kind)
            {
                var prefix = StoreKeys.OfKind(shard.LockPrefix, kind);
                return snapshot.Scan(prefix, StoreKeys.EndOf(prefix)).TakeWhile(_ => found.Count < FoundMax);
            }
        }

        return found;
    }

    /// <returns>A result with the first comparison that does not hold, if there is one.</returns>
    private static StepResult Compare(StepView step, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        foreach (var (place, compare) in step.If.Index())
        {
            var stored = StoreKeys.Value(shard.ValuePrefix, compare.Key.Span);
            ExpiryRules.Remove(stored, shard, time, scope);
            var isThere = scope.TryGet(stored, out var row);
            if (!KeyRules.Holds(compare.Condition, isThere, row, scope.Level))
            {
                var key = Key.Of(compare.Key.ToArray());
                return new StepResult(Decision.None) { Conflict = key, ConflictPlace = step.IsAttempt ? place : null };
            }
        }

        return new StepResult(Decision.None);
    }

    /// <returns>What would be refused; null: nothing. The shard is as before.</returns>
    private static (Key Key, StoredReply Why)? Try(List<RequestView> operations, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (operations.Count == 0)
        {
            return null;
        }

        var before = shard.Save();
        var refused = BatchWrites.Do(operations, [], shard, time, limits, new ApplyScope(scope));
        shard.Undo(before);
        return refused;
    }

    /// <summary>All of them or none.</summary>
    /// <returns>As <see cref="Try"/>.</returns>
    private static (Key Key, StoredReply Why)? Do(
        List<RequestView> operations,
        List<StoredReply> replies,
        ShardGeneration shard,
        LogTime time,
        StoreLimits limits,
        ApplyScope scope,
        bool isDecided = false)
    {
        var before = shard.Save();
        var tried = new ApplyScope(scope) { IsDecided = isDecided };
        if (BatchWrites.Do(operations, replies, shard, time, limits, tried) is { } refused)
        {
            shard.Undo(before);
            replies.Clear();
            return refused;
        }

        tried.Keep();
        return null;
    }
}
