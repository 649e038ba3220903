using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Decides whether a node's process needs a restart, which is the case when waiting cannot help and a restart can.
/// </summary>
/// <remarks>A failed sync, damaged data, a broken invariant, a full disk and a missing quorum never count. A restart
/// does not cure them, and it would take the node's other replicas down again and again.</remarks>
/// <param name="shortageMax">A shortage that lasts this long is taken for a leak in the process, or for a failure that
/// the runtime remembers, such as a library that did not load.</param>
internal sealed class Liveness(TimeSpan shortageMax)
{
    /// <summary>Failures that lie further apart belong to different shortages.</summary>
    public static readonly TimeSpan GapMax = TimeSpan.FromMinutes(1);

    /// <summary>
    /// A shortage counts as over when it has caused no failure for this long, which covers several restarts of a
    /// replica.
    /// </summary>
    public static readonly TimeSpan OverAfter = 4 * Restart.ShortagePauseMax;

    private readonly SortedDictionary<string, Shortage> shortages = new(StringComparer.Ordinal);
    private readonly SortedDictionary<GroupId, string> unexpected = [];

    /// <summary>Records that a replica has stopped.</summary>
    /// <param name="hadCaughtUp">True if the replica had caught up with its group. One that fails before that would
    /// fail at the same log entry after a restart, so it does not call for one.</param>
    public void Ended(ReplicaStopped stopped, bool hadCaughtUp, MonotonicTime now)
    {
        if (stopped.End == StopCause.ResourceShortage)
        {
            MetShortage($"the replica of {stopped.Group}", stopped.Reason, now);
        }
        else if (stopped.IsUnexpected && hadCaughtUp)
        {
            unexpected[stopped.Group] = stopped.Reason;
        }
    }

    /// <summary>Call when the node no longer hosts the group's replica.</summary>
    public void Forget(GroupId group) => unexpected.Remove(group);

    public void LinkMetShortage(NodeName peer, string reason, MonotonicTime now) =>
        MetShortage($"the link to {peer}", reason, now);

    /// <returns>Why the process should be restarted, or null if it should not.</returns>
    public string? RestartReason(MonotonicTime now)
    {
        foreach (var (group, reason) in unexpected)
        {
            return $"the replica of {group} failed unexpectedly and stays down in this process: {reason}";
        }

        foreach (var (part, shortage) in shortages)
        {
            if (Between(shortage.First, shortage.Last) >= shortageMax && Between(shortage.Last, now) < OverAfter)
            {
                return $"{part} has been failing for more than {shortageMax.TotalSeconds:0} s: {shortage.Reason}";
            }
        }

        return null;
    }

    private void MetShortage(string part, string reason, MonotonicTime now)
    {
        foreach (var over in shortages.Where(known => Between(known.Value.Last, now) > GapMax).ToList())
        {
            shortages.Remove(over.Key);
        }

        shortages[part] = new Shortage(shortages.GetValueOrDefault(part)?.First ?? now, now, reason);
    }

    private static TimeSpan Between(MonotonicTime from, MonotonicTime to) =>
        TimeSpan.FromMilliseconds(to.Milliseconds - from.Milliseconds);

    private sealed record Shortage(MonotonicTime First, MonotonicTime Last, string Reason);
}
