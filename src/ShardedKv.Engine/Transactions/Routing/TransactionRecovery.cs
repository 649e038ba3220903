using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Finishes a transaction that its coordinator has left unfinished at one shard. Any number of nodes may do so
/// at the same time.</summary>
/// <remarks>
/// <para>For a prepared part, it asks the deciding shards for the outcome, resolves the part, and confirms that. For a
/// decision, it asks which shards have resolved their parts, and confirms those so that the decision can be
/// forgotten.</para>
/// <para>A client that retries the transaction needs the results of its operations. So a part is resolved under the
/// request ID that its own coordinator would use, and the shard stores the reply.</para>
/// </remarks>
internal sealed class TransactionRecovery(UnfinishedTransaction left) : Coordinator
{
    private int missing;
    private int aborts;
    private TransactionStep? named;

    /// <summary>The index of the deciding shard whose reply settled the outcome. The further steps use the same part
    /// number.</summary>
    private int? resolver;
    private bool isResolved;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        KvRequest[] questions = !left.Deciders.IsEmpty ? [.. left.Deciders.Select(Settle)]
            : left.Keys.IsEmpty ? [Confirm(left.Key)]
            : [.. left.Keys.Select(key => Step(key, StepKind.Ask))];
        missing = questions.Length;
        return questions;
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        TransactionStep? asked = null;
        if (part == resolver)
        {
            (asked, named) = (named, null);
        }

        if (reply is StepDone done && Next(part, StepResult.Of(done)) is { } next)
        {
            return next;
        }

        if (reply is not StepDone && asked is not null)
        {
            // The shard may be unable to store another reply. Its keys must not stay locked for that, so retry without
            // an ID.
            return asked with { Id = null };
        }

        answer = --missing == 0 ? new StepDone(0, default) : null;
        return null;
    }

    private TransactionStep? Next(int part, StepResult result)
    {
        if (left.Deciders.IsEmpty)
        {
            // A part that is still prepared is recovered by its own shard, so only resolved parts are confirmed.
            return !left.Keys.IsEmpty && result.Decision == Decision.None && Confirmed.Add(part)
                ? Confirm(left.Keys[part])
                : null;
        }

        // One shard that has committed decides the outcome. An abort needs the promise of every shard that could
        // commit.
        if (resolver is null && (result.IsCommit || ++aborts == left.Deciders.Length))
        {
            resolver = part;
            return Resolve(result);
        }

        if (part != resolver || isResolved)
        {
            return null;
        }

        isResolved = true;
        return Step(left.Deciders[part], StepKind.Acknowledge) with { Keys = [left.Key] };
    }

    private TransactionStep Settle(Key decider) => Step(decider, StepKind.QueryOutcome) with { Keys = left.Keys };

    private TransactionStep Resolve(StepResult settled)
    {
        var resolve = Step(left.Key, StepKind.Resolve) with { Decision = settled.Decision, Keys = left.Keys };
        if (!settled.IsCommit)
        {
            return resolve;
        }

        // A part that has reserved an id is never applied without it, because a retry would then be applied too.
        return left.Reserved is { } reserved
            ? resolve.Under(reserved, settled.FoundBytes)
            : named = resolve with { Id = SessionStamp.StepId(left.Transaction, (int)StepKind.Resolve) };
    }

    private HashSet<int> Confirmed { get; } = [];

    private TransactionStep Confirm(Key resolved) => Step(left.Key, StepKind.Acknowledge) with { Keys = [resolved] };

    private TransactionStep Step(Key key, StepKind kind) => new(key, kind, left.Transaction);
}
