using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Checks;

/// <summary>Each shard does its part of a transaction once, as it was decided, and what its operations say is what the <see cref="ReferenceStore"/> says.</summary>
internal sealed class TransactionCheck(ReferenceStore reference)
{
    private readonly Dictionary<(Guid Transaction, ShardId Shard), TransactionStep> _prepared = [];
    private readonly Dictionary<Guid, Decision> _decided = [];
    private readonly HashSet<(Guid Transaction, ShardId Shard)> _promisedAbort = [];
    private readonly HashSet<(Guid Transaction, ShardId Shard)> _committed = [];

    /// <summary>Once for each step, however often its bytes go through the log.</summary>
    public void Applied(KvWrite request, StepDone reply, ShardId shard, LogIndex index, TimeSpan now)
    {
        var result = StepResult.Of(reply);
        var step = request as TransactionStep ?? TransactionCodec.StepOf((Transaction)request);
        if ((step.Kind is not (StepKind.Commit or StepKind.Resolve) || result.Decision is not (Decision.Then or Decision.Else)) && reply.Mark?.Revision.Value > reference.Revision(shard))
        {
            // Whatever a step does, its key goes first if its time has passed. Where operations follow, they tell.
            reference.End(shard, step.Key, now);
        }

        // A part has no mark if nothing was ever written to its shard.
        foreach (var (part, joined) in step.Joined.Zip(result.Joined).Where(pair => pair.Second.Mark is not null))
        {
            Do(part with { Key = part.PartKeys.First() }, joined, joined.Mark, joined.Mark!.Value.Shard, index, now);
        }

        switch (step.Kind)
        {
            case StepKind.Prepare when result.Decision == Decision.None:
                _prepared[(step.Transaction, shard)] = step;
                break;
            case StepKind.Commit when result.IsCommit && (step.Transaction == default || Decides(step, result, shard)):
                Do(step, result, reply.Mark, shard, index, now);
                break;
            case StepKind.QueryOutcome when result.Decision == Decision.Abort:
                _promisedAbort.Add((step.Transaction, shard));
                break;
            case StepKind.Resolve when result.Decision != Decision.None:
                if (!_prepared.Remove((step.Transaction, shard), out var part))
                {
                    throw new PropertyViolation(Property.Transaction, $"{shard} does its part of {step.Transaction} again at {index}");
                }

                if (step.IsParallel)
                {
                    Decides(step, result, shard);
                }
                else if (part.IsParallel && !result.IsCommit)
                {
                    // A late copy of the last shard's prepare is dropped if an ordinary commit has applied that part.
                    if (_committed.Contains((step.Transaction, shard)))
                    {
                        break;
                    }

                    _decided.TryAdd(step.Transaction, Decision.Abort);
                }

                if (result.Decision != _decided.GetValueOrDefault(step.Transaction, Decision.Abort))
                {
                    throw new PropertyViolation(Property.Transaction, $"{shard} takes {step.Transaction} for {result.Decision} at {index}, and it was decided as {_decided.GetValueOrDefault(step.Transaction, Decision.Abort)}");
                }

                Do(part, result, reply.Mark, shard, index, now);
                break;
            default:
                break;
        }
    }

    /// <returns>False if the transaction has committed before.</returns>
    private bool Decides(TransactionStep step, StepResult result, ShardId shard)
    {
        var before = _decided.GetValueOrDefault(step.Transaction);
        if (before == Decision.Abort || (before == Decision.None && _promisedAbort.Contains((step.Transaction, shard))))
        {
            throw new PropertyViolation(Property.Transaction, $"{shard} commits {step.Transaction} after its abort");
        }

        _committed.Add((step.Transaction, shard));
        return _decided.TryAdd(step.Transaction, result.Decision);
    }

    private void Do(TransactionStep step, StepResult result, ShardMark? mark, ShardId shard, LogIndex index, TimeSpan now)
    {
        var operations = result.Decision switch
        {
            Decision.Then => step.Then,
            Decision.Else => step.Else,
            _ => [],
        };
        foreach (var (operation, told) in operations.Zip(result.Replies.Select(stored => stored.ToReply())))
        {
            var expected = reference.Write(shard, operation, now, told: told);
            if (!new BatchDone([expected]).Equals(new BatchDone([told])))
            {
                throw new PropertyViolation(Property.Transaction, $"{operation} of {step.Transaction} is answered {told} at {index} instead of {expected}");
            }
        }

        Invariant.Holds(result.Replies.Count == operations.Length, "every operation of the list is done");
        if (mark?.Revision.Value > reference.Revision(shard) && step.PartKeys.Prepend(step.Key).FirstOrDefault(key => reference.Value(key, long.MaxValue) is not null && reference.MayBeOver(key, long.MaxValue, now)) is { Memory.IsEmpty: false } over)
        {
            // A key that only the other list has, or none, goes as well.
            reference.End(shard, over, now);
        }
    }
}
