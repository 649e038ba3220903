using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Groups;

/// <summary>Applies a client's write to its shard at most once. The shard stores a reply for retries only if that reply
/// is final.</summary>
internal static class ShardCommands
{
    public static KvReply Apply(in CommandView command, ShardGeneration shard, GroupState state, ApplyScope scope)
    {
        var time = shard.TimeAt(state.LogTime);
        var joined =
            command.Request.Step is { Joined.Count: > 0 } step ? new JoinedCommit(step, shard, state) : null;
        if ((joined?.MustWait ?? TransactionWrites.IsBlockedByLock(command.Request, shard))
            || ParallelCommitRules.IsIdReserved(command, shard))
        {
            // A retry of a write that was applied need not wait for its keys.
            return shard.KeptAnswer(command, time, state.Limits, scope)?.At(shard.Shard, shard.Revision, time)
                ?? KeyLocked.Instance;
        }

        state.ShardGenerations.Touch(shard);
        var sessions = shard.Sessions(scope);
        if ((sessions.Check(command, time, state.Limits, scope.Level)
            ?? (joined?.IsRevoked(command, scope) == true ? Rejections.Revoked : null)
            ?? TransientReply(command, sessions, shard, state, scope)) is { } judged)
        {
            return judged.At(shard.Shard, shard.Revision, judged.ShardTime ?? time);
        }

        if ((command.TokenCheck == TokenCheck.Refuted ? StoredReply.Rejected(RejectReason.LockLost)
            : joined is not null ? joined.Apply(command.Request.Key, shard, scope)
            : ShardRules.Apply(command.Request, shard, time, state.Limits, scope)) is not { } reply)
        {
            return new StepDone((long)Decision.Abort, default).At(shard.Shard, shard.Revision, time);
        }

        scope.CountCopy(reply.Value.Length);
        sessions.Remember(command, reply, state.Limits, scope.Level);

        // The most common replies are built with their mark and time, which saves copying the record.
        var mark = KvReply.MarkOf(shard.Shard, shard.Revision);
        return reply.Kind switch
        {
            ReplyKind.Done => new Done(new Revision(reply.Number)) { Mark = mark, ShardTime = time },
            ReplyKind.StepDone => new StepDone(reply.Number, reply.Value) { Mark = mark, ShardTime = time },
            _ => reply.ToReply().At(shard.Shard, shard.Revision, time),
        };
    }

    /// <summary>Finds a reason why the write cannot be decided now. Such a reply is not stored, because the write may
    /// be sent again under the same ID.</summary>
    /// <returns>The reply, or null if the write can be decided now.</returns>
    private static KvReply? TransientReply(
        in CommandView command, SessionTable sessions, ShardGeneration shard, GroupState state, ApplyScope scope)
    {
        if (sessions.IsRevoked(command))
        {
            return Rejections.Revoked;
        }

        if (!sessions.IsInOrder(command))
        {
            return new OutOfOrder();
        }

        if (TransactionWrites.IsAbortedAttempt(command.Request, shard)
            || ParallelCommitRules.IsTooLate(command.Request, shard))
        {
            return new StepDone((long)Decision.Abort, default);
        }

        if (RewriteLimits.IsPostponed(command.Request, scope))
        {
            return RewriteLimits.Postponed;
        }

        return command is { TokenCheck: TokenCheck.Unchecked, Request.Holding: { } token }
            && LockRules.IsUnknown(token, shard, state.Limits.Hashing, scope)
            ? new TokenUnknown()
            : null;
    }
}
