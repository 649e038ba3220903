using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Throttles periodic work that visits all groups. With many groups, the work runs less often while nothing
/// changes, so that an idle cluster stays cheap.</summary>
internal sealed class IdleThrottle
{
    /// <summary>While nothing changes, the work covers about this many groups per second.</summary>
    public const int GroupsPerSecond = 64;

    /// <summary>After a change, the work is not throttled for this long. That covers the timeouts that follow a change,
    /// such as the one after which a group counts as having no leader.</summary>
    public static readonly TimeSpan UnthrottledTime = TimeSpan.FromSeconds(20);

    private long? changedAt;
    private long doneAt;

    public void Changed(MonotonicTime now) => changedAt = now.Milliseconds;

    public bool IsIdle(MonotonicTime now, int groups) =>
        groups > GroupsPerSecond && now.Milliseconds - changedAt > UnthrottledTime.TotalMilliseconds;

    /// <summary>Returns true if the caller has to do the work now, and then counts the work as done.</summary>
    public bool TryRun(MonotonicTime now, int groups)
    {
        if (IsIdle(now, groups) && now.Milliseconds - doneAt < 1000L * groups / GroupsPerSecond)
        {
            return false;
        }

        doneAt = now.Milliseconds;
        return true;
    }
}
