using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>Decides after which log entries a replica takes a checkpoint of its state's hashes.</summary>
/// <remarks>A checkpoint follows the first entry of each ten-second period of log time, and the last entry before the
/// group became idle. The replicas of a group therefore choose the same indexes without communicating.</remarks>
/// <param name="at">The store's log time before the first entry that is passed to <see cref="Applied"/>.</param>
internal sealed class CheckpointSchedule(LogTime at, MonotonicTime start)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private long period = PeriodOf(at);
    private bool noted;
    private MonotonicTime last = start;

    /// <summary>Call after each applied entry.</summary>
    /// <returns>True if the replica should take a checkpoint now.</returns>
    public bool Applied(LogTime logTime, MonotonicTime now)
    {
        noted = PeriodOf(logTime) > period;
        period = PeriodOf(logTime);
        last = now;
        return noted;
    }

    /// <returns>True if no entry was applied for an interval and the current state has no checkpoint. The replica
    /// should then take one, because the next call returns false.</returns>
    public bool IsSilent(MonotonicTime now)
    {
        if (noted || now.Milliseconds - last.Milliseconds < (long)Interval.TotalMilliseconds)
        {
            return false;
        }

        noted = true;
        return true;
    }

    /// <summary>Returns how long to wait before calling <see cref="IsSilent"/>, or null if that is not needed until
    /// after the next entry.</summary>
    public TimeSpan? SilentIn(MonotonicTime now) =>
        noted ? null : Interval - TimeSpan.FromMilliseconds(now.Milliseconds - last.Milliseconds);

    private static long PeriodOf(LogTime logTime) => logTime.UnixMilliseconds / (long)Interval.TotalMilliseconds;
}
