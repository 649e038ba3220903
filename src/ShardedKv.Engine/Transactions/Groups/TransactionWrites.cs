using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Transactions;

/// <summary>Applies the steps of the two-phase commit protocol to one shard.</summary>
/// <remarks>
/// <para>Every shard but the last one prepares its part, which locks its keys. The last shard gets a commit step with
/// the others' results, decides, and applies its own part in the same entry. The other shards then resolve their parts.
/// Transactions wait for locks only in the order of the shards, so they cannot deadlock.</para>
/// <para>If the coordinator fails, recovery asks the deciding shard for the outcome of each prepared part
/// (<see cref="StepKind.QueryOutcome"/>). If that shard has not decided yet, it records an abort, and keeps it for as
/// long as a late commit could arrive (<see cref="TransactionRows.DueOf(DecidedTransaction, StoreLimits)"/>).</para>
/// <para>The shards just before the last one need no prepare if they are in its group (<see cref="JoinedCommit"/>).
/// </para>
/// <para>In a parallel commit the last shard prepares too, and every shard may decide
/// (<see cref="ParallelCommitRules"/>).</para>
/// </remarks>
internal static class TransactionWrites
{
    /// <summary>The most transactions that one call of <see cref="FindUnfinished"/> returns. Later calls find the
    /// rest.</summary>
    private const int FoundMax = 256;

    /// <summary>Whether the request must wait because another transaction has locked one of its keys.</summary>
    public static bool IsBlockedByLock(in RequestView request, ShardGeneration shard)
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

    /// <summary>Whether this is the commit of an attempt that was aborted at a participant's request. Such an abort
    /// does not decide the transaction, because its coordinator begins another attempt.</summary>
    public static bool IsAbortedAttempt(in RequestView request, ShardGeneration shard) =>
        shard.Transactions.Decided.Count > 0
        && request.Step is { Kind: StepKind.Commit, IsAttempt: true } step
        && step.Decision != Decision.Abort
        && shard.Transactions.Decided.GetValueOrDefault(step.Transaction)?.Decision == Decision.Abort;

    public static StoredReply Apply(
        in RequestView request, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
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
            StepKind.QueryOutcome => Settle(step, request.Key, shard, time, scope),
            StepKind.Ask => new StepResult(
                shard.Transactions.Prepared.ContainsKey(step.Transaction) ? Decision.Abort : Decision.None),
            _ => Confirm(step, shard, time, limits, scope),
        }).ToStored();
    }

    /// <summary>Applies or discards a prepared part according to the decision, and unlocks its keys.</summary>
    public static StepResult Finish(
        Guid transaction, Decision decision, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        var prepared = shard.Transactions.Prepared[transaction].View;
        var replies = new List<StoredReply>();
        (Key Key, StoredReply Why)? refused = null;
        if (decision is Decision.Then or Decision.Else)
        {
            var operations = decision == Decision.Then ? prepared.Then : prepared.Else;
            refused = ApplyAtomically(operations, replies, shard, time, limits, scope, isDecided: true);
        }

        // The operations passed their trial run, so they are refused only if a restore has overwritten a key since.
        shard.Transactions.Release(transaction, prepared, scope.Batch);
        return new StepResult(decision) { Replies = replies, ThenRefused = refused };
    }

    /// <summary>Records a commit's decision. Unless it is an abort, the prepared shards have to confirm it.</summary>
    public static void Decide(
        StepView commit, ReadOnlyMemory<byte> key, Decision decision, ShardGeneration shard, LogTime time,
        ApplyScope scope)
    {
        var waiting = decision == Decision.Abort
            ? []
            : commit.Keys.ConvertAll(other => (ReadOnlyMemory<byte>)other.ToArray());
        shard.Transactions.Decide(commit.Transaction, new(time, key.ToArray(), decision, waiting), scope);
    }

    /// <returns>A result that names the first failed comparison, if there is one.</returns>
    public static StepResult Compare(StepView step, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (step.If.Count >= BatchWrites.KeysReadAheadMin)
        {
            shard.ReadAhead(step.If.Select(compare => compare.Key), scope);
        }

        for (var place = 0; place < step.If.Count; place++)
        {
            var compare = step.If[place];
            var stored = StoreKeys.Value(shard.ValuePrefix, compare.Key.Span);
            ExpiryRules.Remove(stored, shard, time, scope);
            var isThere = scope.TryGet(stored, out var row);
            if (!KeyRules.Holds(compare.Condition, isThere, row, shard, scope.Level))
            {
                var key = Key.Of(compare.Key.ToArray());
                return new StepResult(Decision.None) { Conflict = key, ConflictIndex = step.IsAttempt ? place : null };
            }
        }

        return StepResult.Nothing;
    }

    private static StepResult Commit(
        StepView step, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, StoreLimits limits,
        ApplyScope scope)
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
        if (ApplyAtomically(
            decision == Decision.Then ? step.Then : step.Else, replies, shard, time, limits, scope) is { } refused)
        {
            return decision == Decision.Then
                ? compared with { Decision = Decision.Abort, ThenRefused = refused }
                : compared with { Decision = Decision.Abort, ElseRefused = refused };
        }

        if (step.Keys.Count > 0)
        {
            Decide(step, key, decision, shard, time, scope);
        }

        return compared with { Decision = decision, Replies = replies };
    }

    private static StepResult Prepare(
        StepView step, ReadOnlyMemory<byte> bytes, ShardGeneration shard, LogTime time, StoreLimits limits,
        ApplyScope scope)
    {
        if (step.IsAttempt && shard.Transactions.Decided.ContainsKey(step.Transaction))
        {
            // The coordinator has given up this attempt, or another shard of a parallel commit has.
            return new StepResult(Decision.Abort);
        }

        if (ParallelCommitRules.ReservedNameOf(step) is { } name
            && !shard.Sessions(scope).CanReserve(name, time, limits, scope.Level))
        {
            // This may be a retry. The coordinator finds out with an ordinary commit.
            return new StepResult(Decision.Abort);
        }

        var compared = Compare(step, shard, time, scope);
        var (then, otherwise) =
            (TrialRun(step.Then, shard, time, limits, scope), TrialRun(step.Else, shard, time, limits, scope));
        shard.Transactions.Prepare(step, bytes.Span, time, scope);
        return then is null && otherwise is null
            ? compared
            : compared with { ThenRefused = then, ElseRefused = otherwise };
    }

    private static StepResult Resolve(
        StepView step, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, StoreLimits limits,
        ApplyScope scope)
    {
        if (!shard.Transactions.Prepared.ContainsKey(step.Transaction))
        {
            if (step.IsAttempt)
            {
                var givenUp = new DecidedTransaction(time, key.ToArray(), Decision.None, []);
                shard.Transactions.Decide(step.Transaction, givenUp, scope);
            }

            return StepResult.Nothing;
        }

        if (step.IsParallel)
        {
            ParallelCommitRules.Decide(step, key, shard, time, scope);
        }

        // The reply under a reserved ID is later returned to a retry's commit, so it must look like a commit's reply.
        var done = Finish(step.Transaction, step.Decision, shard, time, limits, scope);
        return step.Reserved is null ? done : done with { Attempt = step.Transaction, FoundBytes = step.Found };
    }

    private static StepResult Settle(
        StepView step, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (!shard.Transactions.Decided.TryGetValue(step.Transaction, out var decided))
        {
            decided = new DecidedTransaction(time, key.ToArray(), Decision.Abort, []);
            shard.Transactions.Decide(step.Transaction, decided, scope);
        }

        // If the decision does not list the asking part, that part belongs to a different transaction, which reused the
        // ID and was refused.
        var isPart = step.Keys.Count == 0
            || decided.Waiting.Any(waiting => step.Keys.Exists(asking => asking.Span.SequenceEqual(waiting.Span)));
        return new StepResult(isPart ? decided.Decision : Decision.Abort) { FoundBytes = decided.Found };
    }

    /// <summary>Removes the confirmed shards from a decision, and forgets it when none is left. An abort is kept for as
    /// long as a late commit could arrive.</summary>
    private static StepResult Confirm(
        StepView step, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (shard.Transactions.Decided.TryGetValue(step.Transaction, out var decided))
        {
            var left = decided.Waiting
                .Where(key => !step.Keys.Exists(confirmed => confirmed.Span.SequenceEqual(key.Span))).ToList();
            if (left.Count > 0)
            {
                shard.Transactions.Decide(step.Transaction, decided with { Waiting = left }, scope);
            }
            else if (decided.Decision != Decision.Abort || TransactionRows.DueOf(decided, limits) <= time)
            {
                shard.Transactions.Forget(step.Transaction, scope.Batch);
            }
        }

        return StepResult.Nothing;
    }

    /// <summary>Finds the prepared parts and decisions of these shards that are overdue, so that a region can finish
    /// them.</summary>
    /// <param name="now">The group's log time.</param>
    public static List<UnfinishedTransaction> FindUnfinished(
        ImmutableArray<OwnedShard> shards, StoreLimits limits, LogTime now, IStoreSnapshot snapshot)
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
                    found.Add(
                        new UnfinishedTransaction(
                            Key.Of(decision.Key), StoreKeys.TransactionOf(stored.Span), [],
                            [.. decision.Waiting.Select(Key.Of)]));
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

    /// <summary>Makes a trial run of the operations, and leaves the shard unchanged.</summary>
    /// <returns>The key and the reply of the first operation that would be refused, or null if none would.</returns>
    private static (Key Key, StoredReply Why)? TrialRun(
        List<RequestView> operations, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (operations.Count == 0)
        {
            return null;
        }

        var before = shard.Save();
        var refused = BatchWrites.ApplyUntilRejected(operations, [], shard, time, limits, new ApplyScope(scope));
        shard.Undo(before);
        return refused;
    }

    /// <summary>Applies all of the operations, or none if one is refused.</summary>
    /// <returns>The key and the reply of the refused operation, or null if all were applied.</returns>
    private static (Key Key, StoredReply Why)? ApplyAtomically(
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
        if (BatchWrites.ApplyUntilRejected(operations, replies, shard, time, limits, tried) is { } refused)
        {
            shard.Undo(before);
            replies.Clear();
            return refused;
        }

        tried.MergeIntoParent();
        return null;
    }
}
