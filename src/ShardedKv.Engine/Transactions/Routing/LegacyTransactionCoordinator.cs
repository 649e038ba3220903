using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Coordinates transactions below <see cref="FeatureLevels.TransactionAttempts"/>, and retries of
/// transactions that were first sent below that level.</summary>
/// <remarks>Every step of a transaction with an id has an id that follows from it, and every shard keeps its own
/// answers. When an attempt is aborted, the next one's id follows from that attempt's id, so a retry replays all
/// attempts in order. The steps must keep their exact bytes, because shards recognize a retry by their digest.
/// </remarks>
internal sealed class LegacyTransactionCoordinator : TwoPhaseCommit
{
    /// <summary>Derives the id of <see cref="AskWhetherAborted"/>. No kind of step has this number.</summary>
    private const int AbortCheckStep = 100;

    private int prepared;
    private bool isFirstAttempt = true;

    /// <summary>A participant's refusal of an operation, while the deciding shard is asked whether it holds.</summary>
    private TransactionRefused? unconfirmed;

    /// <summary>A participant's refusal of the fencing token, while the deciding shard is asked about the id.</summary>
    private KvReply? lockLost;

    /// <summary>Parts of an aborted attempt that are still being unlocked.</summary>
    private int releasing;

    /// <param name="firstAttempt">No other transaction has this id.</param>
    public LegacyTransactionCoordinator(Transaction transaction, Guid firstAttempt)
        : base(transaction) => Attempt = firstAttempt;

    /// <summary>A <see cref="TransactionCoordinator"/> has already found that the id is not this transaction's.
    /// </summary>
    public bool IsFallback { get; init; }

    private bool IsDeciding => prepared == Parts.Count - 1;

    protected override IReadOnlyList<KvRequest> FirstSteps() => [Next()];

    protected override KvRequest? TakeBeforeDecision(int part, KvReply reply)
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

    private TransactionStep Next() => Named(
        IsDeciding ? Commit(Findings(Participants.Select(part => part.Result))) : Prepare(Parts[prepared]), Attempt);

    /// <summary>A newer coordinator may have committed the transaction while its token was valid. It has then used the
    /// id of this attempt's commit, which this attempt will never send.</summary>
    private TransactionStep AskWhetherIdIsUsed() =>
        Named(new TransactionStep(Decider.Key, StepKind.Commit, Attempt), Attempt) with { Kind = StepKind.Ask };

    /// <summary>A commit gets the same answer when a participant's refusal stands and when the attempt had been aborted
    /// before, without the deciding shard's comparisons. This step changes nothing and has comparisons that cannot both
    /// hold, so its answer lacks a conflict only if the attempt had been aborted.</summary>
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
        var found = Findings(Parts.Select(part => part.Result));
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

    /// <param name="refusal">Null: a participant had the attempt aborted, and another one follows.</param>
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
                Asks.Enqueue((place, Resolve(part, Decision.Abort)));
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
            // The shards will tell a retry that these parts are prepared, so the deciding shard must know better.
            Settle(locked);
        }
    }
}
