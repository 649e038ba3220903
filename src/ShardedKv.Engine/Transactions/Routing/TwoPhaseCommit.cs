using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Transactions;

/// <summary>Takes a transaction through its shards. Each shard but the last one prepares its part, the last one
/// decides, and then the others apply their parts (<see cref="TransactionWrites"/>).</summary>
/// <remarks>This class has what both coordinators share: the split into parts, and everything after the decision.
/// </remarks>
internal abstract class TwoPhaseCommit(Transaction transaction) : Coordinator
{
    private int unresolved;
    private Decision decided;
    private Key? firstConflict;
    private SessionToken seen = SessionToken.Empty;

    public override bool IsScan => false;

    public override KvReply? Answer => Result;

    /// <summary>The transaction was applied and all shards have answered, but one of them no longer knows the results
    /// of its operations.</summary>
    public virtual bool HasLostReplies => unresolved == 0 && Parts.Exists(part => part.IsLost);

    protected Transaction Transaction => transaction;

    /// <summary>In the order of their shards. Transactions wait for locks only in this order, so they cannot deadlock.</summary>
    protected List<TransactionPart> Parts { get; } = [];

    protected TransactionPart Decider => Parts[^1];

    /// <summary>The parts that are prepared before the decision.</summary>
    protected IEnumerable<TransactionPart> Participants => Parts.Take(Parts.Count - 1);

    /// <summary>The id under which the shards know the current attempt.</summary>
    protected Guid Attempt { get; set; }

    protected KvReply? Result { get; set; }

    /// <param name="newId">Gives identifiers that are unique in the cluster.</param>
    /// <param name="level">The cluster's feature level.</param>
    /// <param name="inParallel">As <see cref="TransactionCoordinator.MayPrepareInParallel"/>.</param>
    /// <param name="inTwoRounds">As <see cref="TransactionCoordinator.MayCommitInParallel"/>.</param>
    public static TwoPhaseCommit For(
        Transaction transaction, Func<SessionId> newId, int level, bool inParallel = false, bool inTwoRounds = false) =>
        level >= FeatureLevels.TransactionAttempts
            ? new TransactionCoordinator(transaction, newId)
            {
                MayPrepareInParallel = inParallel,
                MayCommitInParallel = inTwoRounds && level >= FeatureLevels.ParallelCommits,
            }
            : new LegacyTransactionCoordinator(transaction, FirstId(transaction, newId));

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        Parts.AddRange(TransactionPart.Split(transaction, configuration, hashing));
        return FirstSteps();
    }

    public override KvRequest? Take(int part, KvReply reply)
    {
        seen = seen.With(reply.Mark);
        if (unresolved == 0)
        {
            return TakeBeforeDecision(part, reply);
        }

        TakeResolved(Parts[part], reply);
        return null;
    }

    /// <summary>The same at every node for a transaction that has an id, and random for one that has none.</summary>
    protected static Guid FirstId(Transaction transaction, Func<SessionId> newId) =>
        transaction.Id is { } id ? SessionStamp.TransactionId(id, transaction.Key) : newId().Value;

    protected abstract IReadOnlyList<KvRequest> FirstSteps();

    /// <inheritdoc cref="Take"/>
    protected abstract KvRequest? TakeBeforeDecision(int part, KvReply reply);

    /// <summary>What the comparisons and trial runs of several parts have found, taken together.</summary>
    protected StepResult Findings(params IEnumerable<StepResult?> results)
    {
        List<StepResult> known = [.. results.OfType<StepResult>()];
        var conflict = known.Min(result => result.ConflictPlace ?? FirstComparisonOf(result.Conflict));
        return new StepResult(Decision.None)
        {
            Conflict = conflict is { } place ? transaction.If[place].Key : null,
            ConflictPlace = conflict,
            ThenRefused = known.Find(result => result.ThenRefused is not null)?.ThenRefused,
            ElseRefused = known.Find(result => result.ElseRefused is not null)?.ElseRefused,
        };
    }

    protected TransactionStep Prepare(TransactionPart part) =>
        part.Step(StepKind.Prepare, Attempt) with { Keys = [Decider.Key] };

    /// <param name="found">By the participants.</param>
    protected TransactionStep Commit(StepResult found) => Decider.Step(StepKind.Commit, Attempt) with
    {
        Keys = [.. Participants.Select(part => part.Key)],
        Decision = found.Conflict is null ? Decision.Then : Decision.Else,
        ThenIsRefused = found.ThenRefused is not null,
        ElseIsRefused = found.ElseRefused is not null,
    };

    protected TransactionStep Resolve(TransactionPart part, Decision decision) => part.Resolve(decision, Attempt);

    protected TransactionStep Named(TransactionStep step, Guid id) => TransactionPart.Named(step, id, transaction);

    /// <summary>The step that applies a part after another shard has committed.</summary>
    protected virtual TransactionStep Apply(TransactionPart part) => Named(Resolve(part, decided), Attempt);

    /// <summary>Unlocks the keys of these parts. Only for an attempt that can no longer commit.</summary>
    protected void Release(IEnumerable<TransactionPart> parts) =>
        Leave(parts.Select(part => Resolve(part, Decision.Abort)));

    /// <summary>Unlocks the keys of these parts after asking the deciding shard, which aborts the attempt unless it has
    /// committed. For an attempt whose commit may still be on its way.</summary>
    protected void Settle(IEnumerable<TransactionPart> parts) =>
        Leave(parts.Select(part => new UnfinishedTransaction(part.Key, Attempt, [Decider.Key], part.Keys)));

    /// <returns>Null: no operation of the chosen branch was refused.</returns>
    protected static TransactionRefused? RefusalIn(StepResult found) =>
        (found.Conflict is null ? found.ThenRefused : found.ElseRefused) is var (key, why)
            ? new TransactionRefused(key, (Rejected)why.ToReply())
            : null;

    /// <summary>The answer when a step has failed before any decision is known.</summary>
    /// <param name="mayCommit">The failed step is the commit.</param>
    protected KvReply Failure(KvReply reply, bool mayCommit) => reply switch
    {
        // Only the deciding shard knows whether this is a retry of a transaction that has committed.
        _ when transaction.Id is not null && IsTimeout(reply) => new OutcomeUnknown(
            "a shard did not answer in time, so it is not known whether the transaction was applied"
            + OutcomeUnknown.RetryAdvice),
        OutcomeUnknown when !mayCommit => new Unavailable("a shard did not answer in time; nothing was done"),
        _ => reply,
    };

    /// <summary>The attempt has committed: the participants apply their parts.</summary>
    /// <param name="commit">The deciding shard's answer, with the transaction's first conflict.</param>
    protected void Committed(StepResult commit)
    {
        Decider.Decided(commit);
        ApplyTheRest(commit);
    }

    /// <summary>At least one shard has committed the attempt, and the others are to follow.</summary>
    /// <param name="outcome">The decision, with the transaction's first conflict.</param>
    protected void ApplyTheRest(StepResult outcome)
    {
        (decided, firstConflict) = (outcome.Decision, outcome.Conflict);
        foreach (var (place, part) in Parts.Index().Where(one => !one.Item.IsResolved))
        {
            unresolved++;
            Asks.Enqueue((place, Apply(part)));
        }

        if (unresolved == 0)
        {
            Finish();
        }
    }

    /// <summary>A step whose keys are locked is answered so when its deadline would pass before the next try.</summary>
    private static bool IsTimeout(KvReply reply) => reply is Unavailable or OutcomeUnknown or KeyLocked;

    private int? FirstComparisonOf(Key? key) =>
        key is null ? null : transaction.If.TakeWhile(compare => compare.Key != key).Count();

    private void TakeResolved(TransactionPart part, KvReply reply)
    {
        if (reply is not StepDone done)
        {
            Result = new OutcomeUnknown("the transaction was applied, but a shard did not return its results in time");

            // Otherwise their keys would stay locked until the shards finish the transaction by themselves.
            Leave(Parts.Where(left => !left.IsResolved).Select(Apply));
            return;
        }

        part.Result = StepResult.Of(done);
        part.IsResolved = true;
        if (--unresolved == 0)
        {
            Finish();
        }
    }

    /// <summary>It has no id: nobody waits for it, and repeating it changes nothing.</summary>
    private TransactionStep Confirm(TransactionPart decider) => new(decider.Key, StepKind.Confirm, Attempt)
    {
        Keys = [.. Parts.Where(part => part != decider).Select(part => part.Key)],
    };

    private void Finish()
    {
        if (Parts.Count > 1)
        {
            Leave(Parts.Where(part => part.HasDecided).Select(Confirm));
        }

        if (HasLostReplies)
        {
            Result = new OutcomeUnknown(
                "the transaction was applied, but a shard finished its part by itself and has not kept the results");
            return;
        }

        var replies = new KvReply[decided == Decision.Then ? transaction.Then.Length : transaction.Else.Length];
        foreach (var part in Parts)
        {
            if (part.Result!.ThenRefused is var (key, _))
            {
                Result = new OutcomeUnknown(
                    $"the transaction committed, but the shard of '{key}' could not apply its part: "
                    + "the key changed while it was locked, which a restore can cause");
                return;
            }

            foreach (var (place, stored) in part.PlacesIn(decided).Zip(part.Result.Replies))
            {
                replies[place] = stored.ToReply();
            }
        }

        Result = new TransactionDone(firstConflict, [.. replies]) { Seen = seen };
    }
}
