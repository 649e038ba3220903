using ShardedKv.Engine.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Applies a recovery's commands to a data group. A late or repeated command has no effect, except for a halt
/// that reports lost entries.</summary>
internal static class RecoveryRules
{
    public static RecoveryStepApplied Apply(HaltGroup halt, GroupState state, LogIndex index, ApplyScope scope)
    {
        // A loss of entries must be recorded even if the log had a newer recovery that this one did not know of.
        var mark = state.Recovery;
        if (halt.Recovery > mark.HaltedBy || halt.IsRolledBack)
        {
            var halted = mark with
            {
                HaltedBy = Math.Max(halt.Recovery, mark.HaltedBy + 1),
                IsRolledBack = mark.IsRolledBack || halt.IsRolledBack,
            };
            state.SetConfiguration(state.Applied, halted, index, scope.Batch);
        }

        return new RecoveryStepApplied();
    }

    public static RecoveryStepApplied Apply(ResumeGroup resume, GroupState state, LogIndex index, ApplyScope scope)
    {
        if (!state.Recovery.IsHalted || state.Recovery.HaltedBy != resume.Recovery)
        {
            return new RecoveryStepApplied();
        }

        var configuration = resume.Next.Configuration;
        var kept = configuration.Shards.Where(assigned => assigned.Group == state.Group).Select(assigned =>
            state.ShardGenerations.Of(assigned.Shard).LastOrDefault(copy => copy.State != ShardState.Staging)
            ?? UnfinishedCopies.Keep(assigned.Shard, resume, state, scope)
            ?? state.ShardGenerations.Add(
                assigned.Shard, new ShardRecord(ShardState.Serving, configuration.Number, assigned.Range, default)))
            .ToList();
        foreach (var other in state.ShardGenerations.All.Except(kept).ToList())
        {
            state.ShardGenerations.Remove(other, scope.Batch);
        }

        foreach (var duty in state.Duties.All())
        {
            state.Duties.Remove(duty.Shard, duty.Number, scope.Batch);
        }

        foreach (var generation in kept)
        {
            // Watchers see the gap in the revisions, and learn from it that they have missed changes.
            var isAtRisk = resume.ShardsAtRisk.Contains(generation.Shard);
            generation.Reopen(isAtRisk ? resume.RevisionFloor : default);
            if (isAtRisk)
            {
                generation.RecordRewind(scope);
            }

            state.ShardGenerations.Touch(generation);
        }

        state.SetConfiguration(
            resume.Next, new RecoveryMark(resume.Recovery, resume.Recovery, false), index, scope.Batch);
        return new RecoveryStepApplied();
    }
}
