namespace ShardedKv.Core.Status;

/// <summary>Measures how fast some work has advanced lately. Every estimate of the time left comes from it.</summary>
/// <remarks>All times are milliseconds of one monotonic clock. The class is not thread-safe.</remarks>
internal sealed class RecentRate
{
    private const long WindowMs = 15_000;

    /// <summary>Samples are at least this far apart, and a shorter measurement gives no rate.</summary>
    private const long StepMs = 1_000;

    /// <summary>Work that has not advanced for this long has no rate, so that it shows no outdated time.</summary>
    private const long StallMs = 5_000;

    private readonly List<(long At, long Done)> samples;
    private long done;
    private long advancedAt;

    /// <param name="now">The time at which the work begins.</param>
    public RecentRate(long now) => (samples, advancedAt) = ([(now, 0)], now);

    /// <summary>Records the work that was done since the last call.</summary>
    public void Add(long amount, long now)
    {
        if (amount > 0)
        {
            (done, advancedAt) = (done + amount, now);
        }

        if (now - samples[^1].At >= StepMs)
        {
            samples.Add((now, done));
        }

        // One sample from before the window stays, so that work which advances in rare, large steps has a rate too.
        while (samples is [_, var second, ..] && now - second.At >= WindowMs)
        {
            samples.RemoveAt(0);
        }
    }

    public bool IsStalled(long now) => now - advancedAt >= StallMs;

    /// <returns>Null if the work has only just begun, or has stalled.</returns>
    public double? PerSecond(long now) =>
        samples[0] is var first && now - first.At >= StepMs && done > first.Done && !IsStalled(now)
            ? (done - first.Done) * 1000.0 / (now - first.At)
            : null;
}
