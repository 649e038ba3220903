namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Sums up measured times, in milliseconds.</summary>
internal sealed record Latency(double P50, double P99, double Max, int Count)
{
    public static Latency Of(IEnumerable<double> times)
    {
        double[] sorted = [.. times.Order()];
        return new Latency(Percentile(50), Percentile(99), sorted[^1], sorted.Length);

        double Percentile(int percent) => sorted[(sorted.Length - 1) * percent / 100];
    }

    public override string ToString() => $"p50 {P50:0.00} ms, p99 {P99:0.00} ms, max {Max:0.00} ms ({Count} samples)";
}
