using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Transactions.CoordinatorState;

namespace ShardedKv.Engine.Transactions;

/// <summary>Coordinates one transaction with two-phase commit. It chooses how to lock the keys, and makes attempts
/// until the transaction is decided or fails.</summary>
/// <remarks>
/// <para>The transaction has one part for each shard. The last part belongs to the deciding shard, and the others are
/// the participants. A transaction with a single part is one ordinary write. Otherwise an attempt prepares the
/// participants, which locks their keys, and then sends the commit to the deciding shard. <see cref="TwoPhaseCommit"/>
/// handles everything after the decision. A <see cref="ParallelCommit"/> is the exception: all shards, including the
/// last, prepare at once and then commit at once, and the first to commit decides the transaction.</para>
/// <para>An attempt locks in one of three modes. In parallel, it prepares all participants at once without waiting for
/// locks, and may be a <see cref="ParallelCommit"/>. In order, it prepares one shard at a time and waits for locks.
/// With gates, it waits only at its first shard and at those that earlier attempts found locked. It prepares these in
/// order, and then the rest at once without waiting (<see cref="LockingPlan"/>). A parallel attempt that finds a
/// participant's key locked releases its locks and falls back to a slower mode. That is why all transitions of
/// <see cref="CoordinatorState"/> are in this one class.</para>
/// <para>Two invariants hold. First, an attempt waits for a lock only while it holds none in a later shard, so
/// transactions cannot deadlock. Second, once a commit has been sent, the locks are released without applying the parts
/// only if the attempt is known not to have committed. While the outcome is unknown, <see cref="TransactionRecovery"/>
/// finishes them.</para>
/// <para>Every attempt has a random ID and prepares its parts anew. Only the deciding shard recognizes a client's
/// retry: it stores the reply to the commit under the transaction's request ID, as for any other write, and that reply
/// names the attempt that was decided. So a retry is applied completely or not at all, and does not replay aborted
/// attempts. Asking the deciding shard first whether the transaction is a retry would cost every transaction with an ID
/// an extra round.</para>
/// <para>This class does no I/O and is not thread-safe. The region's <c>CoordinatorRunner</c> calls <c>Begin</c>
/// once, sends the steps, and passes each reply to <see cref="TwoPhaseCommit.HandleReply"/> until <c>Answer</c>
/// is set. Further steps are returned from that method or queued in <c>PendingParts</c>, and steps that nobody waits
/// for are queued in <c>CleanUps</c>.</para>
/// </remarks>
internal sealed class TransactionCoordinator(Transaction transaction, Func<SessionId> newId)
    : TwoPhaseCommit(transaction)
{
    /// <summary>The part number of the step that claims the request ID in an ordered attempt. The runner sends a
    /// returned step under the number of the reply that caused it, so if the claim is answered last, the commit has
    /// this number too.</summary>
    private const int ClaimPartNumber = 1;

    /// <summary>The ID from which the commit's request ID is derived. It is the same for all retries of a transaction
    /// that has a request ID.</summary>
    private readonly Guid baseId = FirstId(transaction, newId);
    private CoordinatorState state = new NotBegun();

    /// <summary>The digest by which a shard recognizes a retry. It is null if the transaction has no request ID, or
    /// only one part.</summary>
    private RequestDigest? digest;

    /// <summary>Whether an attempt with gates still has to send the step that claims the request ID.</summary>
    private bool owesClaim;

    /// <summary>Whether the first attempt may be <see cref="PreparingInParallel"/>. Such an attempt is wasted if the
    /// keys are known to be contended.</summary>
    public bool MayPrepareInParallel { get; init; }

    /// <summary>Whether the first attempt may be a <see cref="ParallelCommit"/>.</summary>
    public bool MayCommitInParallel { get; init; }

    /// <summary>Whether the parts just before the last may go with the commit, if they are in its group. Earlier parts
    /// of that group are prepared all the same, because the commit must not wait in a shard before one that is locked.
    /// </summary>
    public bool MayJoin { get; init; }

    public override int? LockedAttemptsMax => state is PreparingInParallel or Releasing ? 1 : null;

    /// <summary>The request ID of the commit. Commits below <see cref="FeatureLevels.TransactionAttempts"/> had the
    /// same ID, so a retry of such a transaction is refused. It is null if <see cref="digest"/> is null.</summary>
    private ReservedId? CommitRequestId =>
        field ??= digest is { } own ? new(SessionStamp.StepId(baseId, (int)StepKind.Commit), own.Value) : null;

    private LockingPlan Plan => field ??= new(Parts.Count - 1, Links, TimeAllowed);

    protected override IReadOnlyList<KvRequest> FirstSteps()
    {
        if (Parts.Count == 1 && Checks is not [])
        {
            return [.. BeginChecks().Select(check => check.Request)];
        }

        if (Parts.Count == 1)
        {
            // A transaction in one shard is one ordinary write.
            (Attempt, state) = (baseId, new Deciding(Prepared: 0, IsLockLost: false));
            return [WithStepId(Commit(CombineResults()), baseId)];
        }

        digest = Transaction.Id is null ? null : SessionStamp.DigestOf(Transaction);

        // A numbered write has a random ID, which no other transaction can have.
        var claims = digest is not null && Transaction.Number is null && Decider.Key != Transaction.Key;
        JoinedCount = CountJoinable();
        if (ParticipantCount == 0)
        {
            (Attempt, FailsFastOnLock) = (newId().Value, Transaction.GivesWay);
            state = new AwaitingClaim(Prepared: 0, IsLockLost: false);
            return [claims ? Claim() : SendCommit(checkedReads: null)];
        }

        if (Plan.UsesGates)
        {
            owesClaim = claims;
            return [NewGatedAttempt()];
        }

        var inTwoRounds = MayCommitInParallel && Parts.Count <= ParallelCommit.PartsMax && Checks is [];
        JoinedCount = inTwoRounds ? 0 : JoinedCount;
        if (MayPrepareInParallel && (ParticipantCount > 1 || inTwoRounds || Transaction.GivesWay)
            && Transaction.Holding is null)
        {
            (Attempt, FailsFastOnLock) = (newId().Value, Transaction.GivesWay);
            var commit = inTwoRounds ? new ParallelCommit(Transaction, Parts, Attempt, CommitRequestId) : null;
            List<KvRequest> steps = commit is null
                ? [.. Participants.Select(part => Prepare(part) with { IsAttempt = true })]
                : [.. Parts.Select(commit.Prepare)];

            // A transaction that fails fast reports a conflict instead of waiting for a lock. The store generates its
            // request ID, so no other transaction can have that ID, and it needs no claim.
            steps.AddRange(claims && !FailsFastOnLock ? [Claim()] : []);
            state = new PreparingInParallel([.. Enumerable.Range(0, steps.Count)], []) { Commit = commit };
            return steps;
        }

        var first = NewAttempt(isClaiming: claims);
        return claims ? [first, Claim()] : [first];
    }

    protected override KvRequest? HandleBeforeDecision(int part, KvReply reply) => state switch
    {
        PreparingGates gates => HandleGateReply(gates, reply),
        PreparingInParallel parallel => HandleParallelReply(parallel, part, reply),
        CommittingInParallel(var commit) => commit.HandleReply(Parts[part], reply) ? EndCommits(commit) : null,
        Releasing releasing => HandleReleaseReply(releasing, part, reply),
        PreparingInOrder ordered => HandleOrderedReply(ordered, part, reply),
        AwaitingClaim awaiting => HandleLateClaimReply(awaiting, reply),
        Checking(var round) => HandleCheckReply(round, part, reply),
        Deciding deciding when reply is StepDone done => HandleDecision(deciding, Decider.Read(done)),
        Deciding when FailsFastOnLock && reply is KeyLocked =>
            BeginReleases([.. Enumerable.Range(0, ParticipantCount)], isLockLost: false),
        Deciding deciding => CommitFailed(deciding, reply),
        _ => throw new InvalidOperationException($"A transaction got a reply in the state {state}."),
    };

    protected override TransactionStep Apply(TransactionPart part) =>
        state is CommittingInParallel(var commit) ? commit.Apply(part) : base.Apply(part);

    /// <summary>Each shard checks a fencing token by itself, and checked reads need all keys locked.</summary>
    private int CountJoinable()
    {
        var count = MayJoin && Transaction.Holding is null && Checks is []
            ? Parts.Count - 2 - Parts.FindLastIndex(part => part.Group != Decider.Group)
            : 0;
        return count == Parts.Count - 1 || !Plan.UsesGates ? count : 0;
    }

    private TransactionStep? HandleGateReply(PreparingGates gates, KvReply reply)
    {
        var gate = Plan.Gates[gates.Prepared.Count];
        if (IsFailure(reply))
        {
            Fail(reply, gates.Prepared, reply is OutcomeUnknown ? [gate] : []);
            return null;
        }

        if (reply is not StepDone done)
        {
            return BeginReleases(gates.Prepared, isLockLost: true);
        }

        Parts[gate].Result = Parts[gate].Read(done);
        var prepared = gates.Prepared.Add(gate);
        if (prepared.Count < Plan.Gates.Count)
        {
            return NextGate(prepared);
        }

        // The claim gets the part number after those of the prepares.
        var others = Enumerable.Range(0, ParticipantCount + (owesClaim ? 1 : 0)).Except(prepared).ToList();
        foreach (var place in others)
        {
            PendingParts.Enqueue(
                (place, place < ParticipantCount ? Prepare(Parts[place]) with { IsAttempt = true } : Claim()));
        }

        (state, owesClaim) = (new PreparingInParallel([.. others], prepared), false);
        return others.Count == 0 ? BeginDecision(ParticipantCount, isLockLost: false) : null;
    }

    private TransactionStep? HandleParallelReply(PreparingInParallel parallel, int part, KvReply reply)
    {
        var (unanswered, prepared) = (parallel.Unanswered.Remove(part), parallel.Prepared);
        var prepares = parallel.Commit is null ? ParticipantCount : Parts.Count;
        var isPrepare = part < prepares;
        var isLockLost = parallel.IsLockLost || reply is Rejected { Reason: RejectReason.LockLost };
        if (IsFailure(reply) && !(isPrepare && reply is KeyLocked))
        {
            var uncertain = reply is OutcomeUnknown ? parallel.Unanswered : unanswered;
            Fail(reply, prepared, uncertain.Where(place => place < prepares));
            return null;
        }

        // A shard also declines a prepare if it cannot store another request ID. The sender must then get that reason
        // instead of a conflict, so the transaction continues.
        FailsFastOnLock &= reply is not StepDone { Number: (long)Decision.Abort };
        if (isPrepare && reply is StepDone { Number: (long)Decision.None } done)
        {
            Parts[part].Result = Parts[part].Read(done);
            prepared = prepared.Add(part);
        }

        if (!unanswered.IsEmpty)
        {
            state = parallel with { Unanswered = unanswered, Prepared = prepared, IsLockLost = isLockLost };
            return null;
        }

        if (FailsFastOnLock && (prepared.Count < prepares || Parts.Exists(one => one.Result?.Conflict is not null)))
        {
            return BeginReleases(prepared, isLockLost: false);
        }

        if (parallel.Commit is { } commit && prepared.Count == Parts.Count)
        {
            return BeginCommits(commit, prepared);
        }

        // If only the last shard is not prepared, an ordinary commit can wait for its locks, or recognize a retry.
        if (prepared.Count == ParticipantCount && prepared.Max < ParticipantCount)
        {
            return BeginDecision(ParticipantCount, isLockLost);
        }

        Plan.AddGates(prepared);
        return BeginReleases(prepared, isLockLost);
    }

    private TransactionStep? BeginCommits(ParallelCommit commit, ImmutableSortedSet<int> prepared)
    {
        var found = CombineResults(Parts.Select(part => part.Result));
        if (RefusalIn(found) is not null)
        {
            // Start over with an ordinary commit, because only that stores a refusal for retries. This case is rare.
            FailsFastOnLock = false;
            return BeginReleases(prepared, isLockLost: false);
        }

        state = new CommittingInParallel(commit);
        foreach (var step in commit.Commits(found).Index())
        {
            PendingParts.Enqueue(step);
        }

        return null;
    }

    /// <summary>Continues after every shard of a parallel commit has replied. One commit decides the transaction. If
    /// all shards declined, a new attempt follows. Otherwise the outcome is left to recovery.</summary>
    private TransactionStep? EndCommits(ParallelCommit commit)
    {
        if (Parts.Exists(part => part.HasDecided))
        {
            ApplyTheRest(commit.Outcome);
            return null;
        }

        if (commit.Failure is null)
        {
            return BeginReleases([.. Enumerable.Range(0, Parts.Count)], isLockLost: false);
        }

        Result = Failure(commit.Failure, mayCommit: true);
        QueueCleanUps(commit.Recoveries);
        return null;
    }

    private TransactionStep? BeginReleases(ImmutableSortedSet<int> prepared, bool isLockLost)
    {
        foreach (var place in prepared)
        {
            PendingParts.Enqueue((place, Resolve(Parts[place], Decision.Abort)));
        }

        return AwaitReleases(new Releasing(prepared, isLockLost));
    }

    private TransactionStep? HandleReleaseReply(Releasing releasing, int part, KvReply reply)
    {
        if (reply is StepDone)
        {
            return AwaitReleases(releasing with { Locked = releasing.Locked.Remove(part) });
        }

        Fail(reply, releasing.Locked, uncertain: []);
        return null;
    }

    /// <summary>Waits until all parts are unlocked, and then ends the transaction or starts its next attempt.</summary>
    private TransactionStep? AwaitReleases(Releasing releasing)
    {
        state = releasing;
        if (!releasing.Locked.IsEmpty)
        {
            return null;
        }

        if (FailsFastOnLock)
        {
            Result = new TransactionDone(Transaction.If[0].Key, []);
            return null;
        }

        return releasing.IsLockLost ? BeginDecision(prepared: 0, isLockLost: true) : NewAttempt();
    }

    private TransactionStep? HandleOrderedReply(PreparingInOrder ordered, int part, KvReply reply)
    {
        var (prepared, isClaiming, isLockLost) = ordered;
        var isClaim = isClaiming && part == ClaimPartNumber;
        if (IsFailure(reply))
        {
            Fail(reply, Enumerable.Range(0, prepared), isClaim || reply is OutcomeUnknown ? [prepared] : []);
            return null;
        }

        isLockLost |= reply is not StepDone;
        if (isClaim)
        {
            state = new PreparingInOrder(prepared, IsClaiming: false, isLockLost);
            return null;
        }

        if (reply is StepDone done)
        {
            Parts[prepared].Result = Parts[prepared].Read(done);
            if (++prepared < ParticipantCount)
            {
                return NextPrepare(ordered with { Prepared = prepared });
            }
        }

        if (isClaiming)
        {
            state = new AwaitingClaim(prepared, isLockLost);
            return null;
        }

        return BeginDecision(prepared, isLockLost);
    }

    private TransactionStep? HandleLateClaimReply(AwaitingClaim awaiting, KvReply reply)
    {
        if (IsFailure(reply))
        {
            Fail(reply, Enumerable.Range(0, awaiting.Prepared), uncertain: []);
            return null;
        }

        return BeginDecision(awaiting.Prepared, awaiting.IsLockLost || reply is not StepDone);
    }

    private List<(int Part, KvRequest Request)> BeginChecks()
    {
        var round = new ReadChecks();
        state = new Checking(round);
        return [.. Checks.Select(check => round.Ask(check with { Attempt = Attempt }))];
    }

    private TransactionStep? HandleCheckReply(ReadChecks round, int part, KvReply reply)
    {
        if (round.HandleReply(part, reply) is not { } further)
        {
            Fail(reply, Enumerable.Range(0, ParticipantCount), uncertain: []);
            return null;
        }

        further.ForEach(PendingParts.Enqueue);
        var checkedReads =
            new StepResult(Decision.None) { ConflictIndex = round.HasConflict ? Transaction.If.Length : null };
        if (round.IsAnswered && ParticipantCount == 0)
        {
            Result = new TransactionDone(CombineResults(checkedReads).Conflict, []);
        }

        // Even a conflict goes to the deciding shard, which knows whether an earlier attempt has committed.
        return round.IsAnswered && Result is null ? SendCommit(checkedReads) : null;
    }

    /// <summary>Whether this reply ends the transaction. A refused fencing token does not end one that has a request
    /// ID, because an earlier attempt may have committed while the token was valid, which only the deciding shard
    /// knows.</summary>
    private bool IsFailure(KvReply reply) =>
        reply is not StepDone && !(reply is Rejected { Reason: RejectReason.LockLost } && digest is not null);

    /// <summary>Fails the transaction before its commit was sent, and releases its locks in the background.</summary>
    /// <param name="locked">The indexes of the parts that hold locks.</param>
    /// <param name="uncertain">The indexes of the parts whose prepare may still arrive, and must then lock
    /// nothing.</param>
    private void Fail(KvReply reply, IEnumerable<int> locked, IEnumerable<int> uncertain)
    {
        Result = Failure(reply, mayCommit: false);
        Release(locked.Select(place => Parts[place]));
        QueueCleanUps(uncertain.Select(place => Resolve(Parts[place], Decision.Abort) with { IsAttempt = true }));
    }

    private TransactionStep NewAttempt(bool isClaiming = false, bool isLockLost = false)
    {
        FailsFastOnLock = false;
        if (Plan.UsesGates && !isLockLost)
        {
            return NewGatedAttempt();
        }

        Attempt = Plan.AttemptId(newId().Value, ParticipantCount);
        return NextPrepare(new PreparingInOrder(Prepared: 0, isClaiming, isLockLost));
    }

    private TransactionStep NewGatedAttempt()
    {
        Attempt = Plan.AttemptId(newId().Value, Plan.Gates.Count + 1);
        return NextGate([]);
    }

    private TransactionStep NextGate(ImmutableSortedSet<int> prepared)
    {
        state = new PreparingGates(prepared);
        return Prepare(Parts[Plan.Gates[prepared.Count]]) with { IsAttempt = true };
    }

    private TransactionStep NextPrepare(PreparingInOrder ordered)
    {
        state = ordered;
        return Prepare(Parts[ordered.Prepared]) with { IsAttempt = true };
    }

    /// <summary>Builds the step that claims the request ID at the shard of the transaction's first key. A request ID
    /// belongs to a write's first key, so that shard must refuse a different transaction with the same ID, even if
    /// another shard decides it. The step changes no keys, and runs concurrently with the prepares.</summary>
    private TransactionStep Claim() => WithCommitRequestId(new TransactionStep(Transaction.Key, StepKind.Ask, Attempt));

    /// <summary>Builds the commit for the deciding shard. If the fencing token was refused, the step only asks for an
    /// abort, which still returns the stored reply of an earlier attempt that committed.</summary>
    /// <returns>Null if the transaction's lookups are checked first.</returns>
    private TransactionStep? BeginDecision(int prepared, bool isLockLost)
    {
        if (isLockLost)
        {
            state = new Deciding(prepared, isLockLost);
            return WithCommitRequestId(
                new TransactionStep(Decider.Key, StepKind.Commit, Attempt) { Decision = Decision.Abort });
        }

        if (Checks is [] || Participants.Any(part => part.Result!.Conflict is not null))
        {
            return SendCommit(checkedReads: null);
        }

        BeginChecks().ForEach(PendingParts.Enqueue);
        return null;
    }

    private TransactionStep SendCommit(StepResult? checkedReads)
    {
        state = new Deciding(ParticipantCount, IsLockLost: false);
        var found = CombineResults(Participants.Select(part => part.Result).Append(checkedReads));
        return WithCommitRequestId(Commit(found) with { Found = found.Encode() });
    }

    private TransactionStep WithCommitRequestId(TransactionStep step) => step with
    {
        IsAttempt = true,
        Id = CommitRequestId?.Id,
        Number = Transaction.Number,
        TransactionDigest = digest?.Value,
    };

    /// <summary>Handles the deciding shard's result. If it names an earlier attempt, this transaction is a retry: the
    /// current attempt is abandoned, and the earlier one's outcome is used.</summary>
    private TransactionStep? HandleDecision(Deciding deciding, StepResult commit)
    {
        if (Parts.Count > 1 && commit.Attempt is null)
        {
            // The attempt took so long that it was aborted at a participant's request, or its joined parts
            // could not be applied together.
            Release(Participants);
            JoinedCount = 0;
            return NewAttempt(isLockLost: deciding.IsLockLost);
        }

        var isRetry = commit.Attempt is { } decided && decided != Attempt;
        if (isRetry)
        {
            Settle(Parts.Take(deciding.Prepared));
            Attempt = commit.Attempt!.Value;
        }

        var found = CombineResults([commit.Found, .. JoinedIn(commit).Select(joined => joined.Result), commit]);
        if (commit.Decision != Decision.Abort)
        {
            Committed(commit with { Conflict = found.Conflict });
            return null;
        }

        Result = RefusalIn(found);
        Release(isRetry ? [] : Participants);
        return null;
    }

    private KvRequest? CommitFailed(Deciding deciding, KvReply reply)
    {
        Settle(Parts.Take(deciding.Prepared));
        Result = Failure(reply, mayCommit: true);
        return null;
    }
}
