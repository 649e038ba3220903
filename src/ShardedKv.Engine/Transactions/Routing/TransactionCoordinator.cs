using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Transactions.CoordinatorState;

namespace ShardedKv.Engine.Transactions;

/// <summary>Coordinates one transaction with two-phase commit. It makes attempts until the transaction is decided or
/// fails.</summary>
/// <remarks>
/// <para>The transaction has one part for each shard. The last part belongs to the deciding shard, and the others are
/// the participants. A transaction with a single part is one ordinary write. Otherwise an attempt prepares the
/// participants, which locks their keys (<see cref="LockingPlan"/>), and then sends the commit to the deciding shard.
/// <see cref="TwoPhaseCommit"/> handles everything after the decision. A <see cref="ParallelCommit"/> is the exception:
/// all shards, including the last, prepare at once and then commit at once, and the first to commit decides the
/// transaction.</para>
/// <para>Two invariants hold. First, an attempt waits for a lock only while it holds none in a later shard, so
/// transactions cannot deadlock. Second, once a commit has been sent, the locks are released without applying the parts
/// only if the attempt is known not to have committed. While the outcome is unknown, <see cref="TransactionRecovery"/>
/// finishes them.</para>
/// <para>Every attempt has a random ID and prepares its parts anew. Only the deciding shard recognizes a client's
/// retry: it stores the reply to the commit under the transaction's request ID, as for any other write, and that reply
/// names the attempt that was decided. So a retry is applied completely or not at all, and does not replay aborted
/// attempts. Asking the deciding shard first whether the transaction is a retry would cost every transaction with an ID
/// an extra round.</para>
/// </remarks>
internal sealed class TransactionCoordinator(Transaction transaction, Func<SessionId> newId)
    : TwoPhaseCommit(transaction)
{
    private CoordinatorState? _state;

    /// <summary>Null unless the current attempt is a parallel commit.</summary>
    private ParallelCommit? _parallel;

    /// <summary>The request ID of the commit, and the digest by which a shard recognizes a retry. It is null if the
    /// transaction has no request ID, or only one part. Commits below <see cref="FeatureLevels.TransactionAttempts"/>
    /// had the same ID, so a retry of such a transaction is refused.</summary>
    private ReservedId? _commitId;

    /// <summary>Whether the first attempt may be a <see cref="ParallelCommit"/>.</summary>
    public bool MayCommitInParallel { get; init; }

    /// <summary>Whether the parts just before the last may go with the commit, if they are in its group. Earlier parts
    /// of that group are prepared all the same, because the commit must not wait in a shard before one that is locked.
    /// </summary>
    public bool MayJoin { get; init; }

    public override int? LockedAttemptsMax => _state is Preparing { Waits: false } or Releasing ? 1 : null;

    private LockingPlan Plan => field ??= new(Links, TimeAllowed);

    /// <summary>The number of parts that the current attempt prepares.</summary>
    private int PrepareCount => _parallel is null ? ParticipantCount : Parts.Count;

    protected override void Begin()
    {
        if (Parts.Count == 1 && Checks is not [])
        {
            BeginChecks();
            return;
        }

        if (Parts.Count == 1)
        {
            // A transaction in one shard is one ordinary write.
            (Attempt, _state) = (BaseId(), new Deciding(Prepared: 0));
            PendingParts.Enqueue((0, WithStepId(Commit(CombineResults()), Attempt)));
            return;
        }

        _commitId = Transaction.Id is null ? null : new(
            SessionStamp.StepId(BaseId(), (int)StepKind.Commit), SessionStamp.DigestOf(Transaction).Value);
        (Attempt, FailsFastOnLock) = (newId().Value, Transaction is { GivesWay: true, Holding: null });

        // Each shard checks a fencing token by itself, and checked reads need all keys locked.
        var isPlain = Transaction.Holding is null && Checks is [];
        JoinedCount = MayJoin && isPlain
            ? Parts.Count - 2 - Parts.FindLastIndex(part => part.Group != Decider.Group)
            : 0;

        // An early answer takes two rounds as well, and fewer log entries.
        if (MayCommitInParallel && isPlain && ParticipantCount > 0 && Parts.Count <= ParallelCommit.PartsMax
            && !(LeadersHoldRequests && Transaction.OutcomeOnly))
        {
            (_parallel, JoinedCount) = (new ParallelCommit(Transaction, Parts, Attempt, _commitId), 0);
        }

        // A numbered write has a random ID, which no other transaction can have.
        NextRound([], claims: _commitId is not null && Transaction.Number is null && Decider.Key != Transaction.Key);
    }

    protected override void HandleBeforeDecision(int part, KvReply reply)
    {
        switch (_state)
        {
            case Preparing round:
                HandlePrepareReply(round, part, reply);
                break;
            case CommittingInParallel:
                HandleParallelCommitReply(_parallel!, part, reply);
                break;
            case Releasing releasing when reply is StepDone:
                AwaitReleases(releasing with { Locked = releasing.Locked.Remove(part) });
                break;
            case Releasing releasing:
                Fail(reply, releasing.Locked, uncertain: []);
                break;
            case Checking(var checks):
                HandleCheckReply(checks, part, reply);
                break;
            case Deciding deciding when reply is StepDone done:
                HandleDecision(deciding, Decider.Read(done));
                break;
            case Deciding when FailsFastOnLock && reply is KeyLocked:
                BeginReleases([.. Enumerable.Range(0, ParticipantCount)]);
                break;
            case Deciding deciding:
                Settle(Parts.Take(deciding.Prepared));
                Result = Failure(reply, mayCommit: true);
                break;
        }
    }

    protected override TransactionStep Apply(TransactionPart part) =>
        _state is CommittingInParallel ? _parallel!.Apply(part) : base.Apply(part);

    /// <summary>Returns an ID that is the same at every node if the transaction has a request ID, and random
    /// otherwise.</summary>
    private Guid BaseId() => Transaction.Id is { } id ? SessionStamp.TransactionId(id, Transaction.Key) : newId().Value;

    /// <summary>Prepares the next gate, or else all remaining parts. If none remains, the decision follows.</summary>
    /// <param name="claims">Whether the round also claims the request ID at the shard of the transaction's first key.
    /// That shard must refuse a different transaction with the same ID, even if another shard decides it.</param>
    private void NextRound(ImmutableSortedSet<int> prepared, bool claims = false)
    {
        if (prepared.Count == PrepareCount && !claims)
        {
            BeginDecision();
            return;
        }

        ImmutableSortedSet<int> round = prepared.Count < Plan.Gates.Count
            ? [Plan.Gates[prepared.Count]]
            : [.. Enumerable.Range(0, PrepareCount).Where(place => !prepared.Contains(place))];
        var waits = round.Count <= 1 && round.Min >= prepared.Max && !FailsFastOnLock;
        foreach (var place in round)
        {
            var step = _parallel?.Prepare(Parts[place]) ?? Prepare(Parts[place]);
            PendingParts.Enqueue((place, waits || !LeadersHoldRequests ? step : step with { GivesUp = true }));
        }

        if (claims)
        {
            PendingParts.Enqueue((PrepareCount, WithCommitId(new(Transaction.Key, StepKind.Ask, Attempt))));
        }

        _state = new Preparing(claims ? round.Add(PrepareCount) : round, prepared, waits);
    }

    private void HandlePrepareReply(Preparing round, int part, KvReply reply)
    {
        var (unanswered, prepared, isPrepare) = (round.Unanswered.Remove(part), round.Prepared, part < PrepareCount);

        // An earlier attempt with this request ID may have committed while the fencing token was valid, which only the
        // deciding shard knows.
        var isLockLost = reply is Rejected { Reason: RejectReason.LockLost } && _commitId is not null;
        if (reply is not StepDone && !isLockLost && !(isPrepare && reply is KeyLocked && !round.Waits))
        {
            var uncertain = reply is OutcomeUnknown ? round.Unanswered : unanswered;
            Fail(reply, prepared, uncertain.Where(place => place < PrepareCount));
            return;
        }

        // A shard also declines a prepare if it cannot store another request ID. The sender must then get that reason
        // instead of a conflict, so the transaction continues.
        FailsFastOnLock &= reply is not StepDone { Number: (long)Decision.Abort };
        if (isPrepare && reply is StepDone { Number: (long)Decision.None } done)
        {
            Parts[part].Result = Parts[part].Read(done);
            prepared = prepared.Add(part);
        }

        _state = round = new(unanswered, prepared, round.Waits)
        {
            HasFailed = round.HasFailed || (isPrepare && !prepared.Contains(part)),
            IsLockLost = round.IsLockLost || isLockLost,
        };
        if (unanswered.IsEmpty)
        {
            EndRound(round);
        }
    }

    private void EndRound(Preparing round)
    {
        var prepared = round.Prepared;
        var endsAtConflict = Transaction is { EndsAtConflict: true, Holding: null }
            && Parts.Exists(part => part.Result?.Conflict is not null);
        FailsFastOnLock |= endsAtConflict;
        if (round.IsLockLost || endsAtConflict || (FailsFastOnLock && round.HasFailed))
        {
            BeginReleases(prepared, round.IsLockLost);
        }
        else if (!round.HasFailed)
        {
            NextRound(prepared);
        }
        else if (prepared.Count == ParticipantCount && prepared.Max < ParticipantCount)
        {
            // Only the last shard of a parallel commit is not prepared. An ordinary commit can wait for its locks, or
            // recognize a retry.
            _parallel = null;
            BeginDecision();
        }
        else
        {
            BeginReleases(prepared);
        }
    }

    private void BeginReleases(ImmutableSortedSet<int> prepared, bool isLockLost = false)
    {
        foreach (var place in prepared)
        {
            PendingParts.Enqueue((place, Resolve(Parts[place], Decision.Abort)));
        }

        Plan.AddGates(ParticipantCount, prepared);
        AwaitReleases(new Releasing(prepared, isLockLost));
    }

    /// <summary>Waits until all parts are unlocked, and then ends the transaction or starts its next attempt.</summary>
    private void AwaitReleases(Releasing releasing)
    {
        _state = releasing;
        if (!releasing.Locked.IsEmpty)
        {
            return;
        }

        if (FailsFastOnLock)
        {
            Result = new TransactionDone(Transaction.If[0].Key, []);
        }
        else if (releasing.IsLockLost)
        {
            // A commit that asks for an abort still returns the stored reply of an earlier attempt that committed.
            _state = new Deciding(Prepared: 0);
            var abort = new TransactionStep(Decider.Key, StepKind.Commit, Attempt) { Decision = Decision.Abort };
            PendingParts.Enqueue((0, WithCommitId(abort)));
        }
        else
        {
            NewAttempt();
        }
    }

    private void NewAttempt()
    {
        (Attempt, FailsFastOnLock, _parallel) = (Plan.AttemptId(newId().Value), false, null);
        NextRound([]);
    }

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

    private void BeginDecision()
    {
        if (_parallel is not null)
        {
            BeginParallelCommit(_parallel);
        }
        else if (Checks is [] || Participants.Any(part => part.Result!.Conflict is not null))
        {
            SendCommit(checkedReads: null);
        }
        else
        {
            BeginChecks();
        }
    }

    private void BeginParallelCommit(ParallelCommit commit)
    {
        var found = CombineResults(Parts.Select(part => part.Result));
        if (RefusalIn(found) is not null)
        {
            // Start over with an ordinary commit, because only that stores a refusal for retries. This case is rare.
            FailsFastOnLock = false;
            BeginReleases([.. Enumerable.Range(0, Parts.Count)]);
            return;
        }

        _state = new CommittingInParallel();
        foreach (var step in commit.Commits(found).Index())
        {
            PendingParts.Enqueue(step);
        }
    }

    /// <summary>One shard's commit decides the transaction. If all shards decline, a new attempt follows. Otherwise the
    /// outcome is left to recovery.</summary>
    private void HandleParallelCommitReply(ParallelCommit commit, int place, KvReply reply)
    {
        if (!commit.HandleReply(Parts[place], reply))
        {
            return;
        }

        if (Parts.Exists(part => part.HasDecided))
        {
            ApplyTheRest(commit.Outcome);
        }
        else if (commit.Failure is null)
        {
            BeginReleases([.. Enumerable.Range(0, Parts.Count)]);
        }
        else
        {
            Result = Failure(commit.Failure, mayCommit: true);
            QueueCleanUps(commit.Recoveries);
        }
    }

    private void BeginChecks()
    {
        var round = new ReadChecks();
        _state = new Checking(round);
        Array.ForEach(Checks, check => PendingParts.Enqueue(round.Ask(check with { Attempt = Attempt })));
    }

    private void HandleCheckReply(ReadChecks round, int part, KvReply reply)
    {
        if (round.HandleReply(part, reply) is not { } further)
        {
            Fail(reply, Enumerable.Range(0, ParticipantCount), uncertain: []);
            return;
        }

        further.ForEach(PendingParts.Enqueue);
        var checkedReads =
            new StepResult(Decision.None) { ConflictIndex = round.HasConflict ? Transaction.If.Length : null };
        if (round.IsAnswered && ParticipantCount == 0)
        {
            Result = new TransactionDone(CombineResults(checkedReads).Conflict, []);
        }
        else if (round.IsAnswered)
        {
            // Even a conflict goes to the deciding shard, which knows whether an earlier attempt has committed.
            SendCommit(checkedReads);
        }
    }

    private void SendCommit(StepResult? checkedReads)
    {
        _state = new Deciding(ParticipantCount);
        var found = CombineResults(Participants.Select(part => part.Result).Append(checkedReads));
        var givesUp = FailsFastOnLock && LeadersHoldRequests && JoinedCount == 0;
        PendingParts.Enqueue((0, WithCommitId(Commit(found) with { Found = found.Encode(), GivesUp = givesUp })));
    }

    private TransactionStep WithCommitId(TransactionStep step) => step with
    {
        IsAttempt = true,
        Id = _commitId?.Id,
        Number = Transaction.Number,
        TransactionDigest = _commitId?.Digest,
    };

    /// <summary>Handles the deciding shard's result. If it names an earlier attempt, this transaction is a retry: the
    /// current attempt is abandoned, and the earlier one's outcome is used.</summary>
    private void HandleDecision(Deciding deciding, StepResult commit)
    {
        if (Parts.Count > 1 && commit.Attempt is null)
        {
            // The attempt took so long that it was aborted at a participant's request, or its joined parts
            // could not be applied together.
            Release(Participants);
            Plan.AddGates(Parts.Count - 1, Enumerable.Range(0, deciding.Prepared));
            JoinedCount = 0;
            NewAttempt();
            return;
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
            return;
        }

        Result = RefusalIn(found);
        Release(isRetry ? [] : Participants);
    }
}
