using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Keeps a group's log time close to the time during which clients could reach the group. It detects pauses of
/// the process, and makes an idle leader log its time periodically.</summary>
/// <param name="tickInterval">A running replica gets an input at least this often.</param>
internal sealed class TimeKeeping(TimeSpan tickInterval)
{
    /// <summary>How often an idle group logs its time while something is waiting to expire. A replica that was down
    /// misses the time since the newest entry, and may lead next, so this interval limits the resulting
    /// delay.</summary>
    public static readonly TimeSpan LoggedEvery = TimeSpan.FromMinutes(1);

    private const long StandstillMillisecondsMin = 1_000;
    private const int StandstillTicksMin = 10;

    private readonly long standstillMilliseconds =
        Math.Max(StandstillMillisecondsMin, StandstillTicksMin * (long)tickInterval.TotalMilliseconds);

    private LogTime proposedAt;

    /// <summary>Whether the process was paused between two inputs. The replica cannot know that its group had a quorum
    /// during such a pause.</summary>
    public bool WasPaused(MonotonicTime before, MonotonicTime now) =>
        now.Milliseconds - before.Milliseconds > standstillMilliseconds;

    /// <param name="applied">The log time of the newest applied entry.</param>
    /// <param name="now">The group's log time by this replica's clock.</param>
    /// <returns>True if the leader must propose <see cref="Command"/> now.</returns>
    public bool IsDue(LogTime applied, LogTime now)
    {
        if (now.Since(LogTime.Max(applied, proposedAt)) < LoggedEvery)
        {
            return false;
        }

        proposedAt = now;
        return true;
    }

    /// <summary>Returns a command that does nothing. Its entry advances the log time, as every entry does.</summary>
    public static byte[] Command() => new RemoveExpired([]).Encode();
}
