using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Measures the two round trips that every piece of a copy makes: one to the source's leader, and one through
/// the target group's log.</summary>
/// <remarks>The time that a piece takes mixes network latency with work, so both round trips are timed with probes that
/// cause no work. A probe names a position that no log reaches, which nodes of every version refuse without changing
/// anything.</remarks>
internal sealed class CopyDistance
{
    /// <summary>If the two round trips add up to fewer milliseconds than this, latency does not limit a copy, and both
    /// are reported as 0.</summary>
    private const long FarThresholdMilliseconds = 25;

    /// <summary>A single probe may have waited for a busy processor, so the fastest of this many counts.</summary>
    private const int FirstProbes = 3;

    private const long ProbeInterval = 1_000;
    private const long ProbePositionsFrom = 1L << 62;

    private RoundTrip source;
    private RoundTrip log;
    private long position = ProbePositionsFrom;
    private MonotonicTime? probedAt;
    private int probes;

    /// <summary>The round-trip time to the source's leader in milliseconds, or 0 if latency does not limit the
    /// copy.</summary>
    public long ToSource => IsFar ? source.Shortest : 0;

    /// <summary>The round-trip time through the target's log in milliseconds, or 0 if latency does not limit the
    /// copy.</summary>
    public long ThroughLog => IsFar ? log.Shortest : 0;

    /// <summary>True while more probes are needed. They must not queue behind pieces.</summary>
    public bool NeedsMoreProbes => probes < FirstProbes && !IsKnownNear;

    /// <summary>The sum of both round trips once several probes have been sent, and 0 before that. A single probe may
    /// have waited for a lost message to be retransmitted.</summary>
    public long ConfirmedRoundTrips => NeedsMoreProbes ? 0 : ToSource + ThroughLog;

    private bool IsFar => source.Shortest + log.Shortest >= FarThresholdMilliseconds;

    private bool IsKnownNear => source.IsCurrent && log.IsCurrent && !IsFar;

    public static bool IsProbe(LogIndex since) => since.Value > ProbePositionsFrom;

    /// <summary>Restarts the measurement, because requests now go to another replica. The old times stay in use until
    /// new ones are known.</summary>
    public void MeasureAgain() =>
        (probes, source, log) = (0, source with { IsCurrent = false }, log with { IsCurrent = false });

    /// <returns>A request to send and a command to propose, both of which are timed. Null if no probe is due.</returns>
    public (PullRows Question, Stage Command)? Probe(ShardId shard, ConfigNumber number, MonotonicTime now)
    {
        var isAnswered = source.Position == position && log.Position == position;
        if (IsKnownNear
            || (now.Milliseconds - probedAt?.Milliseconds < ProbeInterval && !(NeedsMoreProbes && isAnswered)))
        {
            return null;
        }

        (probedAt, probes) = (now, Math.Min(probes + 1, FirstProbes));
        var nowhere = CopyCursor.ChangesFrom(new LogIndex(++position));
        return (new(shard, number, nowhere.Since, default), new(shard, number, nowhere, nowhere, [], null));
    }

    public void SourceAnswered(LogIndex probe, MonotonicTime now) => source = WithSample(source, probe, now);

    public void LogAnswered(LogIndex probe, MonotonicTime now) => log = WithSample(log, probe, now);

    private RoundTrip WithSample(RoundTrip before, LogIndex probe, MonotonicTime now)
    {
        if (probe.Value != position || probedAt is not { } sentAt)
        {
            return before;
        }

        var time = now.Milliseconds - sentAt.Milliseconds;
        return new RoundTrip(before.IsCurrent ? Math.Min(before.Shortest, time) : time, IsCurrent: true, position);
    }

    /// <param name="Position">The log position that identifies the last answered probe.</param>
    private readonly record struct RoundTrip(long Shortest, bool IsCurrent, long Position);
}
