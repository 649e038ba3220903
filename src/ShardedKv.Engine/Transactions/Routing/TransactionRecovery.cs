using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Transactions;

/// <summary>Ends what a transaction has left at a shard when nobody else does. Any number of nodes may do so at the same time.</summary>
/// <remarks>Whoever sends the transaction again wants to know what its operations found. So a part is done under the id that its own sender would use, and the shard keeps the answer.</remarks>
/// <param name="level">The cluster's feature level.</param>
internal sealed class TransactionRecovery(UnfinishedTransaction left, int level) : Coordinator
{
    private int missing;
    private TransactionStep? named;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        KvRequest[] questions = left.Decider is { } decider ? [Step(decider, StepKind.Settle) with { Keys = level < FeatureLevels.TransactionParts ? [] : left.Keys }]
            : left.Keys.IsEmpty ? [Confirm(left.Key)]
            : [.. left.Keys.Select(key => Step(key, StepKind.Ask))];
        missing = questions.Length;
        return questions;
    }

    public override KvRequest? Take(int part, KvReply reply)
    {
        var asked = named;
        named = null;
        if (reply is StepDone done && Next(part, StepResult.Of(done)) is { } next)
        {
            return next;
        }

        if (reply is not StepDone && asked is not null)
        {
            // A shard can be full of answers that it keeps. Its keys must not stay locked for that.
            return asked with { Id = null };
        }

        answer = --missing == 0 ? new StepDone(0, default) : null;
        return null;
    }

    private TransactionStep? Next(int part, StepResult result)
    {
        if (left.Decider is not { } decider)
        {
            // A part that still waits is a matter of its own shard.
            return !left.Keys.IsEmpty && result.Decision == Decision.None && Confirmed.Add(part) ? Confirm(left.Keys[part]) : null;
        }

        return Steps++ switch
        {
            0 => Resolve(result.Decision),
            1 => Step(decider, StepKind.Confirm) with { Keys = [left.Key] },
            _ => null,
        };
    }

    private TransactionStep Resolve(Decision decision)
    {
        var resolve = Step(left.Key, StepKind.Resolve) with { Decision = decision, Keys = left.Keys };
        named = decision is Decision.Then or Decision.Else ? resolve with { Id = SessionStamp.StepId(left.Transaction, (int)StepKind.Resolve) } : null;
        return named ?? resolve;
    }

    private int Steps { get; set; }

    private HashSet<int> Confirmed { get; } = [];

    private TransactionStep Confirm(Key resolved) => Step(left.Key, StepKind.Confirm) with { Keys = [resolved] };

    private TransactionStep Step(Key key, StepKind kind) => new(key, kind, left.Transaction);
}
