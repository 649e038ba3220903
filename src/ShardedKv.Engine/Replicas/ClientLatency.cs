using System.Collections.Immutable;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Measures at a group's leader how much moving shards slows its clients down.</summary>
/// <remarks>It times one write after another, from its arrival until it is applied. Each write counts by the time since
/// the one before it, so a few slow writes weigh as much as many fast ones, and the average follows the tail.</remarks>
internal sealed class ClientLatency<TOrigin>
    where TOrigin : notnull
{
    /// <summary>A group has clients once requests have kept coming for this many milliseconds, with no gap as long. The
    /// nodes' own occasional reads are no reason to slow a copy down.</summary>
    private const long ActivityMilliseconds = 200;

    // The times over which the usual and the recent latency are averaged.
    private const double UsualMilliseconds = 5_000;
    private const double RecentMilliseconds = 200;

    /// <summary>The recent latency is unknown if no write has been timed for this long.</summary>
    private const long StaleMilliseconds = 2_000;

    private const int UsualWritesMin = 8;

    /// <summary>The clock counts in milliseconds, so one is added to each time. Smaller delays then matter little.
    /// </summary>
    private const int ResolutionMilliseconds = 1;

    private (TOrigin Origin, MonotonicTime ArrivedAt, LogIndex? Entry)? timed;
    private MonotonicTime? usedAt;
    private MonotonicTime usedSince;
    private MonotonicTime sampledAt;
    private double usual;
    private double recent;
    private long usualWrites;

    /// <summary>True while the cluster copies shards. The usual latency is measured only at other times.</summary>
    public bool AreShardsMoving { get; set; }

    /// <summary>Records that a client has just sent a request to the group.</summary>
    public void Used(MonotonicTime now) => (usedSince, usedAt) = (WasUsedLately(now) ? usedSince : now, now);

    public void Write(TOrigin origin, MonotonicTime now)
    {
        Used(now);
        timed ??= (origin, now, null);
    }

    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex entry)
    {
        if (timed is { Entry: null } write && origins.Contains(write.Origin))
        {
            timed = write with { Entry = entry };
        }
    }

    public void Refused(ImmutableArray<TOrigin> origins)
    {
        if (timed is { } write && origins.Contains(write.Origin))
        {
            timed = null;
        }
    }

    public void Applied(LogIndex index, MonotonicTime now)
    {
        if (timed is not { Entry: { } entry } write || index < entry)
        {
            return;
        }

        double latency = now.Milliseconds - write.ArrivedAt.Milliseconds + ResolutionMilliseconds;
        double weight = Math.Clamp(now.Milliseconds - sampledAt.Milliseconds, 0, StaleMilliseconds);
        (timed, sampledAt) = (null, now);
        recent += (latency - recent) * weight / (weight + RecentMilliseconds);
        if (!AreShardsMoving)
        {
            usual += (latency - usual) * Math.Max(1.0 / ++usualWrites, weight / (weight + UsualMilliseconds));
        }
    }

    public Slowdown SlowdownAt(MonotonicTime now) =>
        !WasUsedLately(now) || now.Milliseconds - usedSince.Milliseconds < ActivityMilliseconds ? Slowdown.NoClients
        : usualWrites < UsualWritesMin || now.Milliseconds - sampledAt.Milliseconds > StaleMilliseconds
            ? Slowdown.Unknown
        : Slowdown.Of(recent / usual);

    private bool WasUsedLately(MonotonicTime now) => now.Milliseconds - usedAt?.Milliseconds < ActivityMilliseconds;
}
