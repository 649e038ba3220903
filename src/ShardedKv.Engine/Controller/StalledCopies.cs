using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Decides when an operation fails because its shard copies make no progress, and explains why.</summary>
internal static class StalledCopies
{
    /// <summary>Returns the reason for giving up, or null if the operation continues.</summary>
    /// <param name="behind">The copies that have not nearly caught up. There must be at least one.</param>
    public static string? Reason(
        List<(PreCopy Copy, GroupId From)> behind, PlannerSettings settings, ControllerFacts facts)
    {
        var limit = settings.PlanTimeLimit > settings.PlanTimeLimitMin
            ? settings.PlanTimeLimit
            : settings.PlanTimeLimitMin;
        if (facts.PlanAge - facts.ProgressAt < limit)
        {
            return null;
        }

        // Blame the copy that received data last. One that receives nothing may only be queued behind it.
        var (copy, from) = behind.MaxBy(each => facts.ReceivedAt.GetValueOrDefault(each.Copy));
        var check = $"Check that both groups have a leader, that these can reach each other, and that {copy.To} has "
            + "disk space";
        var (problem, advice) = !facts.ReceivedAt.TryGetValue(copy, out var receivedAt) ? ("could not begin", check)
            : facts.PlanAge - receivedAt > limit / 2 ? ("has stopped", check)
            : ("does not catch up, because the shard is written faster than it is copied",
                "Try again when there are fewer writes, or raise sharded-kv.hand-off.ahead-bytes-per-second");
        return $"the copy of {copy.Shard} from {from} to {copy.To} {problem}. It was given up after "
            + $"{(long)limit.TotalSeconds} s without progress, and no shard has moved. {advice}";
    }
}
