using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Applies a commit together with the parts of other shards of the same group, which therefore need neither
/// locks nor further entries. The deciding shard stores the results of all of them for retries.</summary>
/// <remarks>If the parts cannot be applied together, the deciding shard records that the attempt is aborted, so that no
/// delayed copy of the commit is applied. The coordinator's next attempt then prepares each shard.</remarks>
internal sealed class JoinedCommit
{
    private readonly StepView _step;
    private readonly GroupState _state;

    /// <summary>The deciding shard is the last. Null if a part does not fit a shard that is served here.</summary>
    private readonly List<(StepView Step, ShardGeneration Shard)>? _parts = [];

    public JoinedCommit(StepView step, ShardGeneration decider, GroupState state)
    {
        (_step, _state) = (step, state);
        foreach (var part in step.Joined.Append(step))
        {
            if (ShardOf(part) is not { } shard || (shard == decider) != (part == step)
                || _parts.Exists(other => other.Shard == shard))
            {
                _parts = null;
                break;
            }

            _parts.Add((part, shard));
        }
    }

    /// <summary>Whether the commit has to wait, because another transaction has locked one of its keys.</summary>
    public bool MustWait => !_step.GivesUp && IsLocked;

    private bool IsLocked => _parts?.Exists(part =>
        part.Shard.Transactions.HasLocks
        && Array.Exists(part.Step.PartKeys, key => part.Shard.Transactions.IsLocked(key.Span))) == true;

    /// <summary>Whether one of the shards has revoked the command's writer.</summary>
    public bool IsRevoked(in CommandView command, ApplyScope scope)
    {
        foreach (var (_, shard) in command.Writer is null ? [] : _parts ?? [])
        {
            _state.ShardGenerations.Touch(shard);
            if (shard.Sessions(scope).IsRevoked(command))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="key">The key by which the commit was routed.</param>
    /// <returns>Null if the attempt is aborted. That reply must not use up the commit's request ID.</returns>
    public StoredReply? Apply(ReadOnlyMemory<byte> key, ShardGeneration decider, ApplyScope scope)
    {
        if (decider.Transactions.Decided.ContainsKey(_step.Transaction))
        {
            return null;
        }

        var results = _parts is null || IsLocked ? null : ApplyAll(_parts, scope);
        var (decision, time) = (results?[^1].Decision ?? Decision.Abort, decider.TimeAt(_state.LogTime));
        if (results is null || (decision != Decision.Abort && _step.Keys.Count > 0))
        {
            TransactionWrites.Decide(_step, key, decision, decider, time, scope);
        }

        if (results is null)
        {
            return null;
        }

        var joined = results[..^1].Zip(
            _parts!, (result, part) => result with { Mark = new(part.Shard.Shard, part.Shard.Revision) });
        return (results[^1] with { Joined = [.. joined], Attempt = _step.Transaction, FoundBytes = _step.Found })
            .ToStored();
    }

    private ShardGeneration? ShardOf(StepView part)
    {
        var (limits, keys) = (_state.Limits, part.PartKeys);
        return keys is [var first, ..]
            && _state.Ownership.Find(RoutingKey.Of(first.Span, limits.Hashing)) is >= 0 and var at
            && _state.Serving[at] is var shard
            && Array.TrueForAll(keys, key => key.Length > 0 && key.Length <= limits.KeyBytesMax
                && shard.Range.Contains(RoutingKey.Of(key.Span, limits.Hashing)))
            ? shard
            : null;
    }

    /// <returns>One result for each part; null if together they exceed what one shard may return or rewrite.</returns>
    private List<StepResult>? ApplyAll(List<(StepView Step, ShardGeneration Shard)> parts, ApplyScope scope)
    {
        parts.ForEach(part => _state.ShardGenerations.Touch(part.Shard));
        var results = parts.ConvertAll(
            part => TransactionWrites.Compare(part.Step, part.Shard, part.Shard.TimeAt(_state.LogTime), scope));
        var decision = results.Exists(result => result.Conflict is not null) ? Decision.Else : _step.Decision;
        var (saved, tried) = (parts.ConvertAll(part => part.Shard.Save()), new ApplyScope(scope));
        var (isRefused, fits) = (decision == Decision.Then ? _step.ThenIsRefused : _step.ElseIsRefused, true);
        var (room, rewritesEnd) = ((long)Batch.ReadBytesMax, RewriteLimits.EndOfBatch(tried));
        for (var place = 0; place < parts.Count && !isRefused && fits; place++)
        {
            var ((step, shard), replies) = (parts[place], new List<StoredReply>());
            var refused = BatchWrites.ApplyUntilRejected(
                decision == Decision.Then ? step.Then : step.Else, replies, shard, shard.TimeAt(_state.LogTime),
                _state.Limits, tried);
            results[place] = results[place] with
            {
                ThenRefused = decision == Decision.Then ? refused : null,
                ElseRefused = decision == Decision.Then ? null : refused,
                Replies = replies,
            };
            isRefused = refused is not null;
            fits = (room -= replies.Sum(reply => reply.Value.Length)) >= 0 && tried.CopiedBytes <= rewritesEnd;
        }

        if (isRefused || !fits)
        {
            foreach (var (place, part) in parts.Index())
            {
                part.Shard.Undo(saved[place]);
            }

            return fits ? results.ConvertAll(result => result with { Decision = Decision.Abort, Replies = [] }) : null;
        }

        tried.MergeIntoParent();
        return results.ConvertAll(result => result with { Decision = decision });
    }
}
