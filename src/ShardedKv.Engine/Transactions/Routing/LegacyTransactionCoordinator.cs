using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Coordinates transactions below <see cref="FeatureLevels.TransactionAttempts"/>, and retries of
/// transactions that were first sent below that level.</summary>
/// <remarks>If the transaction has a request ID, the ID of every step is derived from it, and every shard stores its
/// own replies. The ID of each attempt is derived from that of the aborted attempt before it, so a retry replays all
/// attempts in order. The encoding of the steps must never change, because shards recognize a retry by its
/// digest.</remarks>
internal sealed class LegacyTransactionCoordinator : TwoPhaseCommit
{
    /// <summary>The step number from which <see cref="AskWhetherAborted"/> derives its ID. No <see cref="StepKind"/>
    /// has this number.</summary>
    private const int AbortCheckStep = 100;

    private int prepared;
    private bool isFirstAttempt = true;

    /// <summary>A participant's refusal of an operation, kept while <see cref="AskWhetherAborted"/> checks that it was
    /// the reason for the abort.</summary>
    private TransactionRefused? unconfirmed;

    /// <summary>A participant's refusal of the fencing token, kept while <see cref="AskWhetherIdIsUsed"/> is
    /// unanswered.</summary>
    private KvReply? lockLost;

    /// <summary>How many parts of an aborted attempt are still being unlocked.</summary>
    private int releasing;

    /// <param name="firstAttempt">The ID of the first attempt, which no other transaction may have.</param>
    public LegacyTransactionCoordinator(Transaction transaction, Guid firstAttempt)
        : base(transaction) => Attempt = firstAttempt;

    /// <summary>Whether a <see cref="TransactionCoordinator"/> has already been refused because the request ID is in
    /// use.</summary>
    public bool IsFallback { get; init; }

    private bool IsDeciding => prepared == Parts.Count - 1;

    protected override IReadOnlyList<KvRequest> FirstSteps() => [Next()];

    protected override KvRequest? HandleBeforeDecision(int part, KvReply reply)
    {
        if (lockLost is not null)
        {
            Result = reply switch
            {
                StepDone => lockLost,
                Rejected { Reason: RejectReason.RequestIdReused } => UsedByNewerCoordinator(),
                _ => Failure(reply, mayCommit: false),
            };
            return null;
        }

        if (reply is Rejected { Reason: RejectReason.LockLost } && Transaction.Id is not null && isFirstAttempt
            && !IsDeciding)
        {
            lockLost = reply;
            Settle(Participants.Take(prepared));
            return AskWhetherIdIsUsed();
        }

        if (reply is not StepDone done)
        {
            Fail(reply);
            return null;
        }

        if (releasing > 0)
        {
            return --releasing == 0 ? NextAttempt() : null;
        }

        if (unconfirmed is not null)
        {
            Aborted(StepResult.Of(done).Conflict is null ? null : unconfirmed);
            return null;
        }

        Parts[prepared].Result = StepResult.Of(done);
        if (IsDeciding)
        {
            return Decided(Decider.Result!);
        }

        prepared++;
        return Next();
    }

    private TransactionStep Next() => WithStepId(
        IsDeciding ? Commit(CombineResults(Participants.Select(part => part.Result))) : Prepare(Parts[prepared]),
        Attempt);

    /// <summary>Builds the step that checks whether a newer coordinator committed the transaction while its fencing
    /// token was valid. That coordinator would have used the ID of this attempt's commit, which this attempt will never
    /// send.</summary>
    private TransactionStep AskWhetherIdIsUsed() =>
        WithStepId(new TransactionStep(Decider.Key, StepKind.Commit, Attempt), Attempt) with { Kind = StepKind.Ask };

    /// <summary>Builds the step that checks whether the attempt had been aborted before its commit arrived.</summary>
    /// <remarks>The commit's reply is the same for an earlier abort as for a participant's refusal, but after an
    /// earlier abort the deciding shard has not evaluated its comparisons. This step changes nothing and has two
    /// comparisons that cannot both hold, so its reply lacks a conflict only if the attempt had been aborted.</remarks>
    private TransactionStep AskWhetherAborted() => new(Decider.Key, StepKind.Commit, Attempt)
    {
        If = [new Compare(Decider.Key, new IfAbsent()), new Compare(Decider.Key, new IfPresent())],
        Decision = Decision.Else,
        ElseIsRefused = true,
        Id = Transaction.Id is null ? null : SessionStamp.StepId(Attempt, AbortCheckStep),
        Number = Transaction.Number,
    };

    private TransactionStep? Decided(StepResult commit)
    {
        var found = CombineResults(Parts.Select(part => part.Result));
        if (commit.Decision != Decision.Abort)
        {
            Committed(commit with { Conflict = found.Conflict });
        }
        else if (commit is { Conflict: null, ThenRefused: null, ElseRefused: null } && RefusalIn(found) is { } refusal)
        {
            unconfirmed = refusal;
            return AskWhetherAborted();
        }
        else
        {
            Aborted(RefusalIn(found));
        }

        return null;
    }

    /// <param name="refusal">The final reply, or null if the attempt was aborted at a participant's request and another
    /// attempt follows.</param>
    private void Aborted(TransactionRefused? refusal)
    {
        unconfirmed = null;
        if (refusal is not null)
        {
            Result = refusal;
            Release(Participants);
        }
        else
        {
            releasing = prepared;
            foreach (var (place, part) in Participants.Index())
            {
                PendingParts.Enqueue((place, Resolve(part, Decision.Abort)));
            }
        }
    }

    private TransactionStep NextAttempt()
    {
        (Attempt, prepared, isFirstAttempt) = (SessionStamp.StepId(Attempt, 0).Value, 0, false);
        return Next();
    }

    private KvReply UsedByNewerCoordinator() => IsFallback
        ? Rejections.Of(RejectReason.RequestIdReused)
        : new OutcomeUnknown(
            "the cluster's feature level has just risen, and this node cannot tell yet whether the transaction was "
            + "applied" + OutcomeUnknown.RetryAdvice);

    private void Fail(KvReply reply)
    {
        Result = reply is Rejected { Reason: RejectReason.FeatureLevel } && IsDeciding && prepared > 0
            ? UsedByNewerCoordinator()
            : Failure(reply, mayCommit: IsDeciding && releasing == 0);
        var locked = Participants.Take(reply is OutcomeUnknown ? prepared + 1 : prepared);
        if (releasing > 0 || (!IsDeciding && Transaction.Id is null))
        {
            Release(locked);
        }
        else
        {
            // The shards will tell a retry that these parts are prepared, so the deciding shard must record the abort.
            Settle(locked);
        }
    }
}
