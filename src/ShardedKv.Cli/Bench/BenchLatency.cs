namespace ShardedKv.Cli.Bench;

/// <summary>In milliseconds.</summary>
internal sealed record BenchLatency(double Mean, double P50, double P90, double P99, double P999, double Max)
{
    public static BenchLatency Of(LatencyHistogram latency) => new(
        Milliseconds(latency.Mean),
        Milliseconds(latency.Percentile(0.5)),
        Milliseconds(latency.Percentile(0.9)),
        Milliseconds(latency.Percentile(0.99)),
        Milliseconds(latency.Percentile(0.999)),
        Milliseconds(latency.Max));

    private static double Milliseconds(TimeSpan time) => Math.Round(time.TotalMilliseconds, 3);
}
