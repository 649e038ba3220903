using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Coordinates transactions from <see cref="FeatureLevels.TransactionAttempts"/> on.</summary>
/// <remarks>
/// <para>Every attempt has a random id and prepares its parts anew. The deciding shard alone recognizes a retry: it
/// keeps the answer to the commit under the transaction's id, as it does for any other write, and that answer names the
/// attempt that was decided. So a retry is applied whole or not at all, and it does not replay aborted attempts.</para>
/// <para>Rejected: to ask the deciding shard first whether the transaction is a retry. Every transaction with an id
/// would pay a round for what is rare.</para>
/// </remarks>
internal sealed class TransactionCoordinator(Transaction transaction, Func<SessionId> newId)
    : TwoPhaseCommit(transaction)
{
    /// <summary>The place of the step that claims the id. If it is answered last, later steps inherit it.</summary>
    private const int ClaimPlace = 1;

    private readonly Guid name = FirstId(transaction, newId);
    private (Configuration Configuration, KeyHashing Hashing) cluster = (Configuration.Empty, default);
    private LegacyTransactionCoordinator? legacy;
    private ParallelPrepares? parallel;
    private RequestDigest? digest;
    private int prepared;
    private bool isPreparing;
    private bool isClaiming;
    private bool isLockLost;

    public override KvReply? Answer => legacy is null ? Result : legacy.Answer;

    /// <summary>Whether the first attempt may use <see cref="ParallelPrepares"/>. A coordinator that works for another
    /// must not, because the router would not ask it for <see cref="LockedAttemptsMax"/>.</summary>
    public bool MayPrepareInParallel { get; init; }

    public override int? LockedAttemptsMax => parallel is null ? null : 1;

    public override bool HasLostReplies => legacy?.HasLostReplies ?? base.HasLostReplies;

    private bool IsDeciding => !isPreparing && !isClaiming;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        cluster = (configuration, hashing);
        return base.Begin(configuration, hashing);
    }

    public override KvRequest? Take(int part, KvReply reply) =>
        legacy is null ? base.Take(part, reply) : Delegate(legacy, part, reply);

    protected override IReadOnlyList<KvRequest> FirstSteps()
    {
        if (Parts.Count == 1)
        {
            // One ordinary write, whose bytes are the same at every feature level.
            Attempt = name;
            return [Named(Commit(Findings()), name)];
        }

        digest = Transaction.Id is null ? null : SessionStamp.DigestOf(Transaction);
        var claims = digest is not null && Decider.Key != Transaction.Key;
        if (MayPrepareInParallel && Parts.Count > 2 && Transaction.Holding is null)
        {
            Attempt = newId().Value;
            List<KvRequest> steps = [.. Participants.Select(part => Prepare(part) with { IsAttempt = true })];
            steps.AddRange(claims ? [Claim()] : []);
            parallel = new ParallelPrepares(Parts.Count - 1, steps.Count);
            return steps;
        }

        var first = NewAttempt();
        isClaiming = claims;
        return isClaiming ? [first, Claim()] : [first];
    }

    protected override KvRequest? TakeBeforeDecision(int part, KvReply reply)
    {
        if (parallel is not null)
        {
            return TakeParallel(parallel, part, reply);
        }

        if (IsDeciding)
        {
            return reply is StepDone done ? Decided(Decider.Read(done)) : CommitFailed(reply);
        }

        var isClaim = isClaiming && part == ClaimPlace;
        isClaiming &= !isClaim;
        isPreparing &= isClaim || reply is OutcomeUnknown;
        if (reply is Rejected { Reason: RejectReason.LockLost } && digest is not null)
        {
            // An earlier attempt may have committed while the token was valid. The deciding shard knows.
            isLockLost = true;
        }
        else if (reply is not StepDone done)
        {
            Result = Failure(reply, mayCommit: false);
            ReleaseBeforeCommit();
            return null;
        }
        else if (!isClaim)
        {
            Parts[prepared].Result = Parts[prepared].Read(done);
            if (++prepared < Parts.Count - 1)
            {
                return NextPrepare();
            }
        }

        return IsDeciding ? CommitAttempt() : null;
    }

    private TransactionStep? TakeParallel(ParallelPrepares all, int part, KvReply reply)
    {
        var isPrepare = !all.IsReleasing && part < Parts.Count - 1;
        if (reply is not StepDone && !(isPrepare && reply is KeyLocked))
        {
            Result = Failure(reply, mayCommit: false);
            Release(all.Prepared.Select(place => Parts[place]));
            Leave(all.Uncertain.Where(place => place != part || reply is OutcomeUnknown).Select(GiveUp));
            return null;
        }

        if (isPrepare && reply is StepDone done)
        {
            Parts[part].Result = Parts[part].Read(done);
        }

        all.Answered(part, isDone: reply is StepDone);
        if (all is { AreAnswered: true, AreAllPrepared: true })
        {
            (parallel, prepared) = (null, Parts.Count - 1);
            return CommitAttempt();
        }

        if (all is { AreAnswered: true, IsReleasing: false })
        {
            all.BeginReleasing();
            foreach (var place in all.Prepared)
            {
                Asks.Enqueue((place, Resolve(Parts[place], Decision.Abort)));
            }
        }

        parallel = all.AreAnswered ? null : all;
        return parallel is null ? NewAttempt() : null;
    }

    /// <summary>The part's prepare may arrive after this step, and must not lock its keys then.</summary>
    private TransactionStep GiveUp(int part) => Resolve(Parts[part], Decision.Abort) with { IsAttempt = true };

    private TransactionStep NewAttempt()
    {
        (Attempt, prepared) = (newId().Value, 0);
        return NextPrepare();
    }

    private TransactionStep NextPrepare()
    {
        isPreparing = true;
        return Prepare(Parts[prepared]) with { IsAttempt = true };
    }

    /// <summary>An id belongs to a write's first key, so that key's shard has to refuse another transaction with the
    /// same id, which may be decided elsewhere. The step changes nothing and runs beside the first prepare.</summary>
    private TransactionStep Claim() => UnderOwnId(new TransactionStep(Transaction.Key, StepKind.Ask, Attempt));

    private TransactionStep CommitAttempt()
    {
        if (isLockLost)
        {
            return UnderOwnId(new TransactionStep(Decider.Key, StepKind.Commit, Attempt) { Decision = Decision.Abort });
        }

        var found = Findings(Participants.Select(part => part.Result));
        return UnderOwnId(Commit(found) with { Found = found.Encode() });
    }

    /// <summary>The id is the one under which <see cref="LegacyTransactionCoordinator"/> commits its first attempt, so
    /// that the two coordinators never both apply one transaction.</summary>
    private TransactionStep UnderOwnId(TransactionStep step) => step with
    {
        IsAttempt = true,
        Id = digest is null ? null : SessionStamp.StepId(name, (int)StepKind.Commit),
        Number = Transaction.Number,
        TransactionDigest = digest?.Value,
    };

    private TransactionStep? Decided(StepResult commit)
    {
        if (Parts.Count > 1 && commit.Attempt is null)
        {
            // The attempt took so long that a participant has had it aborted.
            Release(Participants);
            return NewAttempt();
        }

        var isRetry = commit.Attempt is { } decided && decided != Attempt;
        if (isRetry)
        {
            Settle(Parts.Take(prepared));
            Attempt = commit.Attempt!.Value;
        }

        var found = Findings(commit.Found, commit);
        if (commit.Decision != Decision.Abort)
        {
            Committed(commit with { Conflict = found.Conflict });
            return null;
        }

        Result = RefusalIn(found);
        Release(isRetry ? [] : Participants);
        return null;
    }

    private KvRequest? CommitFailed(KvReply reply)
    {
        Settle(Parts.Take(prepared));
        if (reply is Rejected { Reason: RejectReason.RequestIdReused } && Parts.Count > 1)
        {
            // This may be a retry from before the cluster's level rose. If not, the other coordinator is refused too.
            legacy = new LegacyTransactionCoordinator(Transaction, name) { IsFallback = true };
            return legacy.Begin(cluster.Configuration, cluster.Hashing)[0];
        }

        Result = Failure(reply, mayCommit: true);
        return null;
    }

    private void ReleaseBeforeCommit()
    {
        Release(Parts.Take(prepared));
        if (isPreparing)
        {
            Leave(GiveUp(prepared));
        }
    }
}
