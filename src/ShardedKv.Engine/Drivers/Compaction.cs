using System.Collections.Immutable;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Decides when the oldest entries of a replica's Raft log are discarded, and how many.</summary>
internal static class Compaction
{
    /// <summary>A sleeping group compacts its log as soon as that frees this many bytes.</summary>
    private const long AsleepBytesMin = 4096;

    /// <summary>The bytes of log that a sleeping group keeps for an absent read-only replica, so that a restart of that
    /// replica's node does not require a snapshot.</summary>
    private const long AsleepTailBytesMax = 256 << 10;

    /// <summary>A follower that lacks fewer bytes never counts as far behind, however short the retained tail
    /// is.</summary>
    private const long FarBehindBytesMin = 1 << 20;

    /// <summary>Whether a follower that has the log up to <paramref name="match"/> can still catch up from the log, but
    /// lags by more than a quarter of the retained tail. The other three quarters are a margin for entries in
    /// flight.</summary>
    public static bool IsFarBehind(CompactionOptions options, LogSizes log, LogIndex commit, LogIndex match)
    {
        var last = LogIndex.Min(commit, log.Last);
        return match >= log.Start && match < last
            && log.Between(match, last) > Math.Max(FarBehindBytesMin, options.TailBytesMax / 4);
    }

    /// <summary>The limits for a sleeping group. Its voters have all caught up, so none of them needs a tail, and a
    /// node may hold the logs of a thousand such groups.</summary>
    public static CompactionOptions LimitsWhileAsleep(CompactionOptions options) => options with
    {
        BytesMin = Math.Min(options.BytesMin, AsleepBytesMin),
        TailBytesMin = 0,
        TailBytesMax = Math.Min(options.TailBytesMax, AsleepTailBytesMax),
    };

    /// <summary>Computes the index up to which the log should be compacted now.</summary>
    /// <param name="durable">The last index that is durable in the store and that the replica knows to be
    /// applied.</param>
    /// <param name="heldFrom">Indexes after which the log is still needed, by a snapshot that is being made or fetched,
    /// or by a shard that is being copied.</param>
    /// <param name="followers">The followers' progress if this replica leads, and otherwise empty.</param>
    /// <returns>The new start of the log, or null if compaction is not due.</returns>
    public static LogIndex? NextLogStart(CompactionOptions options, LogSizes log, LogIndex durable,
        ImmutableArray<LogIndex> heldFrom, ImmutableArray<FollowerStatus> followers)
    {
        if (durable <= log.Start)
        {
            return null;
        }

        var kept = new LogIndex(
            Math.Max(log.TailStart(durable, options.TailBytesMax).Value, durable.Value - options.TailEntriesMax));
        var tail = log.TailStart(durable, options.TailBytesMin);
        foreach (var follower in followers)
        {
            tail = LogIndex.Min(tail, follower.Match);
        }

        tail = tail > kept ? tail : kept;
        foreach (var held in heldFrom)
        {
            // A hold that has fallen too far behind is ignored. The other holds still apply.
            if (held >= log.Start && held < tail && log.Between(held, kept) <= options.HeldBytesMax)
            {
                tail = held;
            }
        }

        var goes = tail.Value - log.Start.Value;
        return goes > 0 && (goes >= options.EntriesMin || log.Between(log.Start, tail) >= options.BytesMin)
            ? tail : null;
    }
}
