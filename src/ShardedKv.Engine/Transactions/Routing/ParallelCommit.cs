using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Builds the steps of an attempt that takes two rounds instead of three, and collects the replies to its
/// commits. All shards prepare their parts at once, and then all of them commit at once.</summary>
/// <remarks>
/// <para>The first shard to commit decides the transaction. Each shard records the decision as only the last shard
/// otherwise does, so the rules for recovery, backups and reads stay the same. Only an abort is harder: every shard
/// must promise not to commit.</para>
/// <para>It is only for senders that want the operations' replies between distant nodes. Others get their answer after
/// an ordinary commit. To answer these senders then, the other parts would need their revisions in advance, and every
/// watch, session read and backup would have to wait at the gaps.</para>
/// </remarks>
/// <param name="reserved">The request ID that the last shard reserves, or null if the transaction has no ID.</param>
internal sealed class ParallelCommit(
    Transaction transaction, List<TransactionPart> parts, Guid attempt, ReservedId? reserved)
{
    /// <summary>Every part stores a key of each other part, so the cost grows with the square of the number of
    /// parts.</summary>
    public const int PartsMax = 8;

    private int unanswered = parts.Count;

    /// <summary>The decision and the first conflict, once <see cref="Commits"/> has been called.</summary>
    public StepResult Outcome { get; private set; } = new(Decision.None);

    /// <summary>The least certain reply among the commits that have failed, or null if none has failed.</summary>
    public KvReply? Failure { get; private set; }

    /// <summary>The requests that finish or abort every part, whatever has become of the commits.</summary>
    public IEnumerable<UnfinishedTransaction> Recoveries => parts.Select(part =>
        new UnfinishedTransaction(part.Key, attempt, [.. parts.Select(decider => decider.Key)], part.Keys)
        {
            Reserved = ReservedBy(part),
        });

    public TransactionStep Prepare(TransactionPart part)
    {
        var step = part.Step(StepKind.Prepare, attempt) with
        {
            IsAttempt = true,
            IsParallel = true,
            Keys = [.. parts.Where(other => other != part).Select(other => other.Key)],
            Reserved = ReservedBy(part),
        };

        // A shard forgets the ID of a numbered write early, and then recognizes a late duplicate only by its number.
        return step.Reserved is not null && transaction.Number is not null ? Named(step) : step;
    }

    /// <summary>Builds the second round: for each part, a resolve that also decides the transaction.</summary>
    /// <param name="found">The combined results of all prepares, none of which has refused an operation of the chosen
    /// branch.</param>
    public IEnumerable<TransactionStep> Commits(StepResult found)
    {
        Outcome = new StepResult(found.Conflict is null ? Decision.Then : Decision.Else)
        {
            Conflict = found.Conflict,
            ConflictIndex = found.ConflictIndex,
        };

        // A retry asks for a part's results with a plain Resolve, which must count as the same request.
        return parts.Select(Apply).Select(step => step.Id is null
            ? step with { IsParallel = true }
            : step with
            {
                IsParallel = true,
                Found = Outcome.Encode(),
                TransactionDigest = SessionStamp.DigestOf(step).Value,
            });
    }

    /// <summary>The step that applies a part after another shard has committed.</summary>
    public TransactionStep Apply(TransactionPart part)
    {
        var step = Named(part.Resolve(Outcome.Decision, attempt));
        return ReservedBy(part) is { } id ? step.Under(id, Outcome.Encode()) : step;
    }

    /// <summary>Handles one shard's reply to its commit.</summary>
    /// <returns>Whether all shards have now replied.</returns>
    public bool HandleReply(TransactionPart part, KvReply reply)
    {
        if (reply is not StepDone done)
        {
            Failure = Failure as OutcomeUnknown ?? reply;
        }
        else if (StepResult.Of(done) is { IsCommit: true } result && (result.Attempt ?? attempt) == attempt)
        {
            // If this attempt was aborted, the last shard may instead return the reply of another attempt with the same
            // request ID. The condition above excludes that reply.
            part.Decided(result);
        }

        return --unanswered == 0;
    }

    private ReservedId? ReservedBy(TransactionPart part) => part == parts[^1] ? reserved : null;

    private TransactionStep Named(TransactionStep step) => TransactionPart.WithStepId(step, attempt, transaction);
}
