using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Keeps a group's log time, the clock by which keys and locks expire. Its value is the time in the newest
/// entry of this replica's log, plus the time that has elapsed since that entry was written here.</summary>
/// <remarks>
/// Log time advances by elapsed time only, and clocks of different nodes are never compared, so a wall clock that is
/// wrong or is adjusted has no effect. Every replica keeps this clock, so that a new leader continues where the last
/// one stopped, however long the group was idle.
/// <para>The clock may run late, but never early. A replica counts only the time in which it was running and knew a
/// leader, because no client can renew a lock or a key without a quorum. A replica that was down therefore misses some
/// time. If it becomes the leader, each entry that it writes sets the other replicas' clocks back to its own.</para>
/// <para>The invariant is that the log time between any two entries is at most the real time between them, whichever
/// leaders wrote them. So a TTL may end late, but never early. A clock that continued from applied entries and never
/// went back would break this: the successor of a late leader would be ahead of it, and would expire what that leader
/// had still promised.</para>
/// </remarks>
internal sealed class LogClock
{
    private MonotonicTime last;
    private LogTime? logged;

    /// <summary>The log time as of the latest input. Null before the first tick.</summary>
    public LogTime? Now { get; private set; }

    /// <summary>False while the replica knows no leader. A leader without a quorum steps down within an election
    /// timeout, and its followers forget it as soon.</summary>
    public bool IsRunning { get; set; } = true;

    /// <param name="now">This process's monotonic time. A value before the previous one counts as the previous
    /// one.</param>
    /// <param name="applied">The log time of the store's newest applied entry, which the log may no longer
    /// contain.</param>
    public void Tick(MonotonicTime now, LogTime applied)
    {
        AdvanceTo(now);
        Now = LogTime.Max(Now ?? logged ?? applied, applied);
    }

    public void AdvanceTo(MonotonicTime now)
    {
        if (IsRunning && Now is { } time && now > last)
        {
            Now = time.After(now.Milliseconds - last.Milliseconds);
        }

        SkipTo(now);
    }

    /// <summary>Moves to <paramref name="now"/> without counting the time since the last input as log time.</summary>
    public void SkipTo(MonotonicTime now) => last = now > last ? now : last;

    /// <summary>Sets the clock, even backwards, to the time of the newest entry that was written to the log or
    /// recovered from it. A leader's own entries carry this clock's value.</summary>
    public void SetFromEntry(LogTime time)
    {
        logged = time;
        Now = Now is null ? null : time;
    }

    /// <summary>Call when a snapshot has replaced the store. The next tick sets the clock again.</summary>
    public void Forget() => (Now, logged) = (null, null);
}
