using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>A group's log time as this replica would carry it on: that of the newest entry in its log, and the time that has passed since it was written here.</summary>
/// <remarks>
/// Log time goes forward with elapsed time, and no clock is ever compared with another's: a wall clock that is hours off, or is set, changes nothing. Every
/// replica keeps this clock, so that a new leader goes on where the last one was, however long the group was silent.
/// <para>It may run late, never early. A replica counts only time in which it ran and knew a leader, because nobody can renew a lock or a key without a quorum. So one that was away lacks what passed without it. So a leader may be later than
/// others are; they follow it back with each entry that it writes. Between any two entries lies no more log time than really passed, whoever made them: what ends
/// some time after an entry may end late, and never early. Rejected: to go on from applied entries, and never back. The next leader was then ahead of a late one, and took what that
/// had still promised.</para>
/// </remarks>
internal sealed class LogClock
{
    private MonotonicTime last;
    private LogTime? logged;

    /// <summary>As of the newest input; null before the first tick.</summary>
    public LogTime? Now { get; private set; }

    /// <summary>False while the replica knows no leader. A leader without a quorum steps down within an election
    /// timeout, and its followers forget it as soon.</summary>
    public bool Runs { get; set; } = true;

    /// <param name="now">Of this process. One before the last counts as that.</param>
    /// <param name="applied">What the store's newest applied entry says. Its log may begin later.</param>
    public void Tick(MonotonicTime now, LogTime applied)
    {
        TimeIs(now);
        Now = LogTime.Max(Now ?? logged ?? applied, applied);
    }

    public void TimeIs(MonotonicTime now)
    {
        if (Runs && Now is { } time && now > last)
        {
            Now = time.After(now.Milliseconds - last.Milliseconds);
        }

        SkipTo(now);
    }

    /// <summary>The time since the last input does not count.</summary>
    public void SkipTo(MonotonicTime now) => last = now > last ? now : last;

    /// <summary>The newest entry that is written to the log, or was found in it, says this time. A leader's own entry says what the clock says.</summary>
    public void Logged(LogTime time)
    {
        logged = time;
        Now = Now is null ? null : time;
    }

    /// <summary>The log is gone and the store is another: the next tick says where it is.</summary>
    public void Forget() => (Now, logged) = (null, null);
}
