using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>The two round trips of every piece of a copy: to the source's leader, and through the target group's log.
/// </summary>
/// <remarks>The pieces themselves cannot tell distance from work, so both are timed with probes that cause no work. A
/// probe names a position that no log reaches, which nodes of every version refuse without changing anything.</remarks>
internal sealed class CopyDistance
{
    /// <summary>Below this sum, in milliseconds, the distance does not limit a copy and counts as none.</summary>
    private const long FarFrom = 25;

    /// <summary>A single probe may have waited for a busy processor, so the quickest of several counts.</summary>
    private const int FirstProbes = 3;

    private const long ProbeInterval = 1_000;
    private const long ProbePositionsFrom = 1L << 62;

    private RoundTrip source;
    private RoundTrip log;
    private long position = ProbePositionsFrom;
    private MonotonicTime? probedAt;
    private int probes;

    /// <summary>In milliseconds.</summary>
    public long ToSource => IsFar ? source.Shortest : 0;

    /// <summary>In milliseconds.</summary>
    public long ThroughLog => IsFar ? log.Shortest : 0;

    /// <summary>More probes are wanted, and they must not wait behind pieces.</summary>
    public bool IsUnsure => probes < FirstProbes && !IsKnownNear;

    /// <summary>The sum of both round trips once several probes have been sent, and 0 before. A single one may have
    /// waited for a lost message to be repeated.</summary>
    public long Certain => IsUnsure ? 0 : ToSource + ThroughLog;

    private bool IsFar => source.Shortest + log.Shortest >= FarFrom;

    private bool IsKnownNear => source.IsCurrent && log.IsCurrent && !IsFar;

    public static bool IsProbe(LogIndex since) => since.Value > ProbePositionsFrom;

    /// <summary>Another replica is asked from now on. The old times hold until new ones are known.</summary>
    public void MeasureAgain() =>
        (probes, source, log) = (0, source with { IsCurrent = false }, log with { IsCurrent = false });

    /// <returns>A question and a command to time; null if none is due.</returns>
    public (PullRows Question, Stage Command)? Probe(ShardId shard, ConfigNumber number, MonotonicTime now)
    {
        var isAnswered = source.Position == position && log.Position == position;
        if (IsKnownNear || (now.Milliseconds - probedAt?.Milliseconds < ProbeInterval && !(IsUnsure && isAnswered)))
        {
            return null;
        }

        (probedAt, probes) = (now, Math.Min(probes + 1, FirstProbes));
        var nowhere = CopyCursor.ChangesFrom(new LogIndex(++position));
        return (new(shard, number, nowhere.Since, default), new(shard, number, nowhere, nowhere, [], null));
    }

    public void SourceAnswered(LogIndex probe, MonotonicTime now) => source = Timed(source, probe, now);

    public void LogAnswered(LogIndex probe, MonotonicTime now) => log = Timed(log, probe, now);

    private RoundTrip Timed(RoundTrip before, LogIndex probe, MonotonicTime now)
    {
        if (probe.Value != position || probedAt is not { } sentAt)
        {
            return before;
        }

        var time = now.Milliseconds - sentAt.Milliseconds;
        return new RoundTrip(before.IsCurrent ? Math.Min(before.Shortest, time) : time, IsCurrent: true, position);
    }

    /// <param name="Position">Of the last probe that was answered.</param>
    private readonly record struct RoundTrip(long Shortest, bool IsCurrent, long Position);
}
