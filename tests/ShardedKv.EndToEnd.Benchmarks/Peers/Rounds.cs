namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>One store, used in one way.</summary>
/// <param name="RunAsync">Loads it with so many callers for so long.</param>
/// <param name="CostsAsync">What its servers have used so far.</param>
internal sealed record Contender(
    string Name, Func<int, TimeSpan, Task<LoadResult>> RunAsync, Func<Task<ProcessCosts>> CostsAsync);

/// <summary>The medians of one contender's rounds. Costs are for one request.</summary>
/// <param name="Ratio">Its rate over the peer's in the same round.</param>
internal sealed record Row(
    string Workload, int Callers, string Store, double PerSecond, double Ratio, double P99Milliseconds,
    double Microseconds, double Allocated, double Written, long Errors);

/// <summary>Warms contenders up, and then measures them in turn.</summary>
internal sealed class Rounds(PeersOptions options, TextWriter progress)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WarmUpMax = TimeSpan.FromSeconds(90);

    /// <summary>Connections are opened, and threads woken, before a measurement.</summary>
    private static readonly TimeSpan LeadIn = TimeSpan.FromMilliseconds(300);

    public List<Row> Rows { get; } = [];

    /// <param name="contenders">The last one is the peer.</param>
    public async Task MeasureAsync(string workload, int[] callers, params Contender[] contenders)
    {
        foreach (var contender in contenders)
        {
            await WarmUpAsync(workload, contender, callers[callers.Length / 2]);
        }

        foreach (var count in callers)
        {
            var samples = contenders.ToDictionary(contender => contender, _ => new List<Sample>());
            for (var round = 0; round < options.Rounds; round++)
            {
                foreach (var contender in round % 2 == 0 ? contenders : contenders.Reverse())
                {
                    samples[contender].Add(await SampleAsync(contender, count));
                }
            }

            foreach (var contender in contenders)
            {
                Rows.Add(RowOf(workload, count, contender.Name, samples[contender], samples[contenders[^1]]));
                await progress.WriteLineAsync(PeersTable.LineOf(Rows[^1]));
            }
        }
    }

    private static Row RowOf(string workload, int callers, string store, List<Sample> own, List<Sample> peer) => new(
        workload, callers, store,
        Median(own.Select(sample => sample.Load.PerSecond)),
        Median(own.Zip(peer, (one, other) => one.Load.PerSecond / other.Load.PerSecond)),
        Median(own.Select(sample => sample.Load.P99Milliseconds)),
        Median(own.Select(sample => sample.PerRequest(costs => costs.Microseconds))),
        Median(own.Select(sample => sample.PerRequest(costs => costs.Allocated))),
        Median(own.Select(sample => (double)sample.Written / sample.Load.Requests)),
        own.Sum(sample => sample.Load.Errors));

    private static double Median(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    private static bool IsRising(List<double> rates) =>
        rates.Count >= 6 && rates[^3..].Sum() > 1.1 * rates[^6..^3].Sum();

    private async Task WarmUpAsync(string workload, Contender contender, int callers)
    {
        // A process that is still compiling can be steadily slow for a while, so there is a least time as well.
        List<double> rates = [];
        while (rates.Count * Window < options.WarmUp || (IsRising(rates) && rates.Count * Window < WarmUpMax))
        {
            rates.Add((await contender.RunAsync(callers, Window)).PerSecond);
        }

        var shown = string.Join(' ', rates.Select(rate => $"{rate:0}"));
        await progress.WriteLineAsync($"{workload}, {contender.Name}, requests per second while warming up: {shown}");
    }

    private async Task<Sample> SampleAsync(Contender contender, int callers)
    {
        await contender.RunAsync(callers, LeadIn);
        var (before, written) = (await contender.CostsAsync(), DiskWrites.BytesSoFar());
        var load = await contender.RunAsync(callers, options.Time);
        return new Sample(load, before, await contender.CostsAsync(), DiskWrites.BytesSoFar() - written);
    }

    private sealed record Sample(LoadResult Load, ProcessCosts Before, ProcessCosts After, long Written)
    {
        public double PerRequest(Func<ProcessCosts, double> cost) => (cost(After) - cost(Before)) / Load.Requests;
    }
}
