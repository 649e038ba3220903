using System.Text.Json.Serialization;

namespace ShardedKv.Cli.Bench;

/// <summary>A run's figures. Rates and latencies are of requests that succeeded; the others are counted beside them.</summary>
/// <param name="Seconds">Of the measurement, without the warm-up.</param>
/// <param name="ClientMicroseconds">Processor time that this client took for each request, which a server on the same machine lacked.</param>
/// <param name="Errors">By what happened; empty when every request succeeded.</param>
internal sealed record BenchResult(
    string Operation,
    int Clients,
    int ValueBytes,
    int Keys,
    double Seconds,
    long Requests,
    double PerSecond,
    double ClientMicroseconds,
    BenchLatency LatencyMs,
    SortedDictionary<string, long> Errors)
{
    public static BenchResult Of(BenchSettings settings, TimeSpan time, TimeSpan processor, IEnumerable<BenchCounters> clients)
    {
        var latency = new LatencyHistogram();
        var errors = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var counters in clients)
        {
            latency.Add(counters.Latency);
            foreach (var (what, count) in counters.Errors)
            {
                errors[what] = errors.GetValueOrDefault(what) + count;
            }
        }

#pragma warning disable CA1308 // The names in the report are lower case, as on the command line.
        return new BenchResult(
            settings.Operation.ToString().ToLowerInvariant(), settings.Clients, settings.ValueBytes, settings.Keys,
            Math.Round(time.TotalSeconds, 3), latency.Count, Math.Round(latency.Count / time.TotalSeconds, 1),
            Math.Round(processor.TotalMicroseconds / Math.Max(1, latency.Count), 1), BenchLatency.Of(latency), errors);
#pragma warning restore CA1308
    }

    public string ToText()
    {
        var failed = Errors.Values.Sum();
        var details = failed == 0 ? "" : $" ({string.Join(", ", Errors.Select(error => $"{error.Key}: {error.Value}"))})";
        return $"""
            {Operation}, {Clients} clients, {ValueBytes} B values, {Keys} keys: {PerSecond:0} op/s over {Seconds:0.0} s, {failed} errors{details}
            latency ms: mean {LatencyMs.Mean:0.00}  p50 {LatencyMs.P50:0.00}  p90 {LatencyMs.P90:0.00}  p99 {LatencyMs.P99:0.00}  p99.9 {LatencyMs.P999:0.00}  max {LatencyMs.Max:0.00}
            this client took {ClientMicroseconds:0.0} µs of processor time for each request
            """;
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(BenchResult))]
internal sealed partial class BenchJsonContext : JsonSerializerContext;
