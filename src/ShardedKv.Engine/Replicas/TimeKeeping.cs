using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Expiry;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Keeps a group's log time true to the time in which clients could reach the group.</summary>
/// <param name="tickInterval">A running replica gets an input at least this often.</param>
internal sealed class TimeKeeping(TimeSpan tickInterval)
{
    /// <summary>A replica that was away lacks the time since the newest entry, and may lead next. So an idle group in
    /// which something will expire logs its time this often, which bounds how late that can make it.</summary>
    public static readonly TimeSpan LoggedEvery = TimeSpan.FromMinutes(1);

    private const long StandstillMillisecondsMin = 1_000;
    private const int StandstillTicksMin = 10;

    private readonly long standstillMilliseconds =
        Math.Max(StandstillMillisecondsMin, StandstillTicksMin * (long)tickInterval.TotalMilliseconds);

    private LogTime proposedAt;

    /// <summary>Whether the process was paused between two inputs. It cannot know that the group had a quorum then.
    /// </summary>
    public bool StoodStill(MonotonicTime before, MonotonicTime now) =>
        now.Milliseconds - before.Milliseconds > standstillMilliseconds;

    /// <param name="applied">The time of the newest applied entry.</param>
    /// <param name="now">The group's time by this replica's clock.</param>
    /// <returns>True: the leader is to propose <see cref="Command"/> now.</returns>
    public bool IsDue(LogTime applied, LogTime now)
    {
        if (now.Since(LogTime.Max(applied, proposedAt)) < LoggedEvery)
        {
            return false;
        }

        proposedAt = now;
        return true;
    }

    /// <summary>It changes nothing but the time, which every entry carries.</summary>
    public static byte[] Command() => new RemoveExpired([]).Encode();
}
