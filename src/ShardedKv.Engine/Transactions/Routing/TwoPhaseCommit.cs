using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>The frame of a two-phase commit. Each shard but the last one prepares its part, the last one
/// decides, and then the others apply their parts. <see cref="TransactionWrites"/> has the shards' side of this
/// protocol.</summary>
/// <remarks>This class splits the transaction into parts and handles everything after the decision. A subclass queues
/// its steps from <see cref="Begin()"/> on, and gets each reply in <see cref="HandleBeforeDecision"/> until it calls
/// <see cref="Committed"/> or <see cref="ApplyTheRest"/>, or sets <see cref="Result"/>.</remarks>
internal abstract class TwoPhaseCommit(Transaction transaction) : Coordinator
{
    private int unresolved;
    private Decision decided;
    private Key? firstConflict;
    private SessionToken seen = SessionToken.Empty;

    public override bool IsScan => false;

    public override KvReply? Answer => Result;

    /// <summary>Whether the transaction was applied and all shards have answered, but one of them no longer knows the
    /// results that the sender wants.</summary>
    public bool HasLostReplies => unresolved == 0 && !transaction.OutcomeOnly
        && Parts.Exists(part => part.HasLostResults && part.IndexesIn(decided).Count > 0);

    /// <summary>Whether all requests that could miss a prepared part wait for its locks, and leaders hold them instead
    /// of refusing them. Only then may the answer come before the participants have applied their parts.</summary>
    protected bool LeadersHoldRequests => Level >= FeatureLevels.Lookups;

    protected Transaction Transaction => transaction;

    /// <summary>The parts in shard order. Transactions wait for locks only in this order, so they cannot
    /// deadlock.</summary>
    protected List<TransactionPart> Parts { get; } = [];

    protected TransactionPart Decider => Parts[^1];

    /// <summary>The parts that are prepared before the decision.</summary>
    protected IEnumerable<TransactionPart> Participants => Parts.Take(ParticipantCount);

    protected int ParticipantCount => Parts.Count - 1 - JoinedCount;

    /// <summary>The number of parts just before the last that the current attempt sends along with its commit.
    /// </summary>
    protected int JoinedCount { get; set; }

    /// <summary>The id under which the shards know the current attempt.</summary>
    protected Guid Attempt { get; set; }

    protected KvReply? Result { get; set; }

    /// <summary>What each attempt has to ask before it commits, apart from its own ID.</summary>
    protected CheckReads[] Checks { get; private set; } = [];

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        Parts.AddRange(TransactionPart.Split(transaction, configuration, hashing));
        if (!transaction.Reads.IsEmpty)
        {
            // All keys have to be locked before the reads are checked, so a part without any makes the decision.
            Parts.Add(new(transaction, transaction.Key));
            Checks =
            [
                .. from reads in transaction.Reads
                   let shards = RangeShards.Of(reads.Keys.Values, configuration, hashing)
                   from some in ScanCoordinator.ByGroups(shards, configuration)
                   select new CheckReads(reads, default, [.. some.Select(shard => shard.Range)]),
            ];
        }

        // The first steps have the part numbers from zero on, in order.
        Begin();
        KvRequest[] steps = [.. PendingParts.Select(step => step.Request)];
        PendingParts.Clear();
        return steps;
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        seen = seen.With(reply.Mark);
        if (unresolved == 0)
        {
            HandleBeforeDecision(part, reply);
        }
        else
        {
            HandleResolveReply(Parts[part], reply);
        }

        return null;
    }

    protected abstract void Begin();

    protected abstract void HandleBeforeDecision(int part, KvReply reply);

    /// <summary>Combines the results of several parts into the transaction's first failed comparison, and a refused
    /// operation for each branch that has one.</summary>
    protected StepResult CombineResults(params IEnumerable<StepResult?> results)
    {
        List<StepResult> known = [.. results.OfType<StepResult>().Where(result => result.HasFindings)];
        if (known.Count == 0)
        {
            return StepResult.Nothing;
        }

        var conflict = known.Min(result => result.ConflictIndex ?? FirstComparisonOf(result.Conflict));
        return new StepResult(Decision.None)
        {
            Conflict = conflict is not { } place ? null
                : place < transaction.If.Length ? transaction.If[place].Key
                : transaction.Key,
            ConflictIndex = conflict,
            ThenRefused = known.Find(result => result.ThenRefused is not null)?.ThenRefused,
            ElseRefused = known.Find(result => result.ElseRefused is not null)?.ElseRefused,
        };
    }

    protected TransactionStep Prepare(TransactionPart part) =>
        part.Step(StepKind.Prepare, Attempt) with { Keys = [Decider.Key], IsAttempt = true };

    /// <param name="found">The combined results of the participants' prepares.</param>
    protected TransactionStep Commit(StepResult found) => Decider.Step(StepKind.Commit, Attempt) with
    {
        Keys = [.. Participants.Select(part => part.Key)],
        Joined =
        [
            .. Parts[ParticipantCount..^1]
                .Select(part => part.Step(StepKind.Commit, Attempt) with { IsAttempt = true }),
        ],
        Decision = found.Conflict is null ? Decision.Then : Decision.Else,
        ThenIsRefused = found.ThenRefused is not null,
        ElseIsRefused = found.ElseRefused is not null,
    };

    protected TransactionStep Resolve(TransactionPart part, Decision decision) => part.Resolve(decision, Attempt);

    protected TransactionStep WithStepId(TransactionStep step, Guid id) =>
        TransactionPart.WithStepId(step, id, transaction);

    /// <summary>The step that applies a part after another shard has committed.</summary>
    protected virtual TransactionStep Apply(TransactionPart part) => WithStepId(Resolve(part, decided), Attempt);

    /// <summary>Unlocks the keys of these parts in the background. Call it only for an attempt that can no longer
    /// commit.</summary>
    protected void Release(IEnumerable<TransactionPart> parts) =>
        QueueCleanUps(parts.Select(part => Resolve(part, Decision.Abort)));

    /// <summary>Finishes these parts in the background after asking the deciding shard, which aborts the attempt unless
    /// it has committed. Call it for an attempt whose commit may still be in flight.</summary>
    protected void Settle(IEnumerable<TransactionPart> parts) =>
        QueueCleanUps(parts.Select(part => new UnfinishedTransaction(part.Key, Attempt, [Decider.Key], part.Keys)));

    /// <returns>The refusal, or null if no operation of the chosen branch was refused.</returns>
    protected static TransactionRefused? RefusalIn(StepResult found) =>
        (found.Conflict is null ? found.ThenRefused : found.ElseRefused) is var (key, why)
            ? new TransactionRefused(key, (Rejected)why.ToReply())
            : null;

    /// <summary>Returns the client's reply for a step that failed before any decision was known.</summary>
    /// <param name="mayCommit">Whether the failed step was the commit, and so may have taken effect.</param>
    protected KvReply Failure(KvReply reply, bool mayCommit) => reply switch
    {
        // Only the deciding shard knows whether this is a retry of a transaction that has committed.
        _ when transaction.Id is not null && IsTimeout(reply) => new OutcomeUnknown(
            "a shard did not answer in time, so it is not known whether the transaction was applied"
            + OutcomeUnknown.RetryAdvice),
        OutcomeUnknown when !mayCommit => new Unavailable("a shard did not answer in time; nothing was done"),
        _ => reply,
    };

    /// <summary>Asks the participants to apply their parts, after the deciding shard has committed the
    /// attempt.</summary>
    /// <param name="commit">The deciding shard's answer, with the transaction's first conflict.</param>
    protected void Committed(StepResult commit)
    {
        Decider.Decided(commit);
        foreach (var (part, result) in JoinedIn(commit))
        {
            (part.Result, part.IsResolved) = (result, true);
            seen = seen.With(result.Mark);
        }

        ApplyTheRest(commit);
    }

    /// <summary>The parts that were applied with a commit, which may be that of an earlier attempt.</summary>
    protected IEnumerable<(TransactionPart Part, StepResult Result)> JoinedIn(StepResult commit) =>
        Parts[^(commit.Joined.Count + 1)..^1].Zip(commit.Joined, (part, result) => (part, part.Read(result)));

    /// <summary>Asks the remaining shards to apply their parts, after at least one shard has committed the
    /// attempt.</summary>
    /// <param name="outcome">The decision, with the transaction's first conflict.</param>
    protected void ApplyTheRest(StepResult outcome)
    {
        (decided, firstConflict) = (outcome.Decision, outcome.Conflict);
        var rest = Parts.FindAll(part => !part.IsResolved);

        // A shard gives a write its revision only when it applies it, so a sender that wants the replies must wait.
        if (rest.Count > 0 && LeadersHoldRequests && Decider.HasDecided
            && (transaction.OutcomeOnly || rest.TrueForAll(part => part.IndexesIn(decided).Count == 0)))
        {
            // The answer ends a numbered write, and a shard may refuse its number from then on.
            var resolves = rest.Select(part => transaction.Number is null ? Apply(part) : Resolve(part, decided));
            Sequel = new RemainingParts([.. resolves], [.. Confirmations()]);
            Result = Done(Parts.Where(part => part.IsResolved));
            return;
        }

        unresolved = rest.Count;
        rest.ForEach(part => PendingParts.Enqueue((Parts.IndexOf(part), Apply(part))));
        if (unresolved == 0)
        {
            Finish();
        }
    }

    /// <summary>Whether the reply means that the step ran out of time. A step gets <see cref="KeyLocked"/> if its
    /// deadline would pass before the next retry.</summary>
    private static bool IsTimeout(KvReply reply) => reply is Unavailable or OutcomeUnknown or KeyLocked;

    private int? FirstComparisonOf(Key? key) =>
        key is null ? null : transaction.If.TakeWhile(compare => compare.Key != key).Count();

    private void HandleResolveReply(TransactionPart part, KvReply reply)
    {
        if (reply is not StepDone done)
        {
            Result = new OutcomeUnknown("the transaction was applied, but a shard did not return its results in time");

            // Otherwise their keys would stay locked until the shards finish the transaction by themselves.
            QueueCleanUps(Parts.Where(left => !left.IsResolved).Select(Apply));
            return;
        }

        part.Result = StepResult.Of(done);
        part.IsResolved = true;
        if (--unresolved == 0)
        {
            Finish();
        }
    }

    /// <summary>Builds the steps that let the shards forget their decision. They need no request ID, because nobody
    /// waits for them and repeating them changes nothing.</summary>
    private IEnumerable<TransactionStep> Confirmations() =>
        from decider in Parts
        where decider.HasDecided && Parts.Count > 1 + (Decider.Result?.Joined.Count ?? 0)
        select new TransactionStep(decider.Key, StepKind.Acknowledge, Attempt)
        {
            Keys = [.. Parts.Where(part => part != decider).Select(part => part.Key)],
        };

    private void Finish()
    {
        QueueCleanUps(Confirmations());
        Result = HasLostReplies
            ? new OutcomeUnknown(
                "the transaction was applied, but a shard finished its part by itself and has not kept the results")
            : Done(Parts);
    }

    private KvReply Done(IEnumerable<TransactionPart> applied)
    {
        var replies = new KvReply[decided == Decision.Then ? transaction.Then.Length : transaction.Else.Length];
        foreach (var part in applied)
        {
            if (part.Result!.ThenRefused is var (key, _))
            {
                return new OutcomeUnknown(
                    $"the transaction committed, but the shard of '{key}' could not apply its part: "
                    + "the key changed while it was locked, which a restore can cause");
            }

            foreach (var (place, stored) in part.IndexesIn(decided).Zip(part.Result.Replies))
            {
                replies[place] = stored.ToReply();
            }
        }

        return transaction.OutcomeOnly
            ? new TransactionDone(firstConflict, [])
            : new TransactionDone(firstConflict, [.. replies]) { Seen = seen };
    }
}
