using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>Decides when the log's front goes, and how much of it.</summary>
internal static class Compaction
{
    /// <summary>A sleeping group compacts its log as soon as this much would go.</summary>
    private const long AtRestBytesMin = 4096;

    /// <summary>What a sleeping group keeps for a read-only replica that is away, so that a restart of its node does
    /// not cost a snapshot.</summary>
    private const long AtRestTailBytesMax = 256 << 10;

    /// <summary>A follower that lacks less is not far behind, however short the tail is.</summary>
    private const long FarBehindBytesMin = 1 << 20;

    /// <summary>A follower with the log up to <paramref name="match"/> can still catch up from it, but has used up a
    /// quarter of the tail. The rest is for the entries that are under way.</summary>
    public static bool IsFarBehind(CompactionOptions options, LogSizes log, LogIndex commit, LogIndex match)
    {
        var last = LogIndex.Min(commit, log.Last);
        return match >= log.Start && match < last
            && log.Between(match, last) > Math.Max(FarBehindBytesMin, options.TailBytesMax / 4);
    }

    /// <summary>The limits for a sleeping group. Its voters have all caught up, so none of them needs a tail, and a
    /// node may hold the logs of a thousand such groups.</summary>
    public static CompactionOptions AtRest(CompactionOptions options) => options with
    {
        BytesMin = Math.Min(options.BytesMin, AtRestBytesMin),
        TailBytesMin = 0,
        TailBytesMax = Math.Min(options.TailBytesMax, AtRestTailBytesMax),
    };

    /// <param name="durable">The store holds all up to there durably, and the replica knows it as applied.</param>
    /// <param name="heldFrom">What follows each of them is needed, by a snapshot that is being made or fetched, or by a copy of a shard.</param>
    /// <param name="followers">Of a leader; else none.</param>
    /// <returns>The log's next start; null: it stays.</returns>
    public static LogIndex? Due(CompactionOptions options, LogSizes log, LogIndex durable, ImmutableArray<LogIndex> heldFrom, ImmutableArray<FollowerStatus> followers)
    {
        if (durable <= log.Start)
        {
            return null;
        }

        var kept = new LogIndex(Math.Max(log.TailStart(durable, options.TailBytesMax).Value, durable.Value - options.TailEntriesMax));
        var tail = log.TailStart(durable, options.TailBytesMin);
        foreach (var follower in followers)
        {
            tail = LogIndex.Min(tail, follower.Match);
        }

        tail = tail > kept ? tail : kept;
        foreach (var held in heldFrom)
        {
            // One that has fallen too far behind must not cost the others theirs.
            if (held >= log.Start && held < tail && log.Between(held, kept) <= options.HeldBytesMax)
            {
                tail = held;
            }
        }

        var goes = tail.Value - log.Start.Value;
        return goes > 0 && (goes >= options.EntriesMin || log.Between(log.Start, tail) >= options.BytesMin) ? tail : null;
    }
}
