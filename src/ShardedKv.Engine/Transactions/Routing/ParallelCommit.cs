using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>The steps of an attempt that takes two rounds instead of three. All shards prepare their parts at once, and
/// then all of them commit at once.</summary>
/// <remarks>
/// <para>The first shard to commit decides the transaction. Each records the decision as the last shard otherwise does,
/// so recovery, backups and reads keep their rules. Only an abort is harder: every shard must promise not to commit.
/// </para>
/// <para>Rejected: to answer after an ordinary commit, and apply the other parts later. Those would need their
/// revisions in advance, and every watch, session read and backup would have to wait at the gaps.</para>
/// </remarks>
/// <param name="reserved">Null if the transaction has no id.</param>
internal sealed class ParallelCommit(
    Transaction transaction, List<TransactionPart> parts, Guid attempt, ReservedId? reserved)
{
    /// <summary>Every part stores a key of each other part, which grows with the square of their number.</summary>
    public const int PartsMax = 8;

    private int unanswered = parts.Count;

    /// <summary>The decision and the first conflict, once <see cref="Commits"/> has been called.</summary>
    public StepResult Outcome { get; private set; } = new(Decision.None);

    /// <summary>The least certain reply of the commits that have failed; null if none has.</summary>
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

        // A shard forgets the id of a numbered write early, and then recognizes a late copy only by its number.
        return step.Reserved is not null && transaction.Number is not null ? Named(step) : step;
    }

    /// <param name="found">By all parts, none of which has refused an operation of the chosen branch.</param>
    public IEnumerable<TransactionStep> Commits(StepResult found)
    {
        Outcome = new StepResult(found.Conflict is null ? Decision.Then : Decision.Else)
        {
            Conflict = found.Conflict,
            ConflictPlace = found.ConflictPlace,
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

    /// <returns>Whether this was the last reply to the commits.</returns>
    public bool Take(TransactionPart part, KvReply reply)
    {
        if (reply is not StepDone done)
        {
            Failure = Failure as OutcomeUnknown ?? reply;
        }
        else if (StepResult.Of(done) is { IsCommit: true } result && (result.Attempt ?? attempt) == attempt)
        {
            // If this attempt was aborted, the last shard may instead give the answer of one that has the same id.
            part.Decided(result);
        }

        return --unanswered == 0;
    }

    private ReservedId? ReservedBy(TransactionPart part) => part == parts[^1] ? reserved : null;

    private TransactionStep Named(TransactionStep step) => TransactionPart.Named(step, attempt, transaction);
}
