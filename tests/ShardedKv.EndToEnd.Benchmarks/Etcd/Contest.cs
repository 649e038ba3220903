using System.Globalization;
using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>The same clients ask each store in turn; printed are the medians of the rounds, and the first store's rate over each other's.</summary>
internal static class Contest
{
    private const int WarmupClients = 16;

    /// <param name="what">Is counted.</param>
    public static async Task RunAsync(string what, Contender[] contenders, EtcdOptions options, TextWriter output, TextWriter progress)
    {
        foreach (var contender in contenders)
        {
            var settings = contender.Settings with { Clients = WarmupClients };
            if (!settings.KeysAreThere)
            {
                await contender.Run(settings with { Time = TimeSpan.FromSeconds(1) });
            }

            var rates = await SteadyState.ReachAsync(settings with { KeysAreThere = true }, contender.Run, options.WarmupMax);
            var end = SteadyState.IsSteady(rates) ? "" : " (not steady)";
            await progress.WriteLineAsync($"{contender.Name} warming up, {what}/s in each 3 s: {string.Join(' ', rates.Select(rate => $"{rate:0}"))}{end}");
        }

        var results = new List<(Contender Contender, BenchResult Result)>();
        for (var round = 1; round <= options.Rounds; round++)
        {
            foreach (var clients in options.Clients)
            {
                // Who goes first changes with the round.
                foreach (var contender in round % 2 == 1 ? contenders : contenders.Reverse())
                {
                    var result = await contender.Run(contender.Settings with { Clients = clients, Time = options.Time, Warmup = TimeSpan.FromSeconds(1), KeysAreThere = true });
                    results.Add((contender, result));
                    await progress.WriteLineAsync($"round {round} of {options.Rounds}: {contender.Name}, {clients} clients, {result.PerSecond:0} {what}/s");
                }
            }
        }

        await output.WriteLineAsync($"{what}, medians; p50 and p99 in ms; client: microseconds of processor time that the load took for each, on the same machine");
        await output.WriteLineAsync($"{"clients",7} {"store",-16} {"each s",8} {"p50",7} {"p99",7} {"client",7}  errors");
        foreach (var runs in results.GroupBy(run => (run.Result.Clients, run.Contender.Name), run => run.Result).OrderBy(runs => runs.Key.Clients))
        {
            await output.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{runs.Key.Clients,7} {runs.Key.Name,-16} {Median(runs, run => run.PerSecond),8:0} {Median(runs, run => run.LatencyMs.P50),7:0.00} {Median(runs, run => run.LatencyMs.P99),7:0.00} {Median(runs, run => run.ClientMicroseconds),7:0.0}  {Errors(runs)}"));
        }

        foreach (var runs in results.GroupBy(run => run.Result.Clients))
        {
            var rates = runs.ToLookup(run => run.Contender.Name, run => run.Result.PerSecond);
            foreach (var other in contenders.Skip(1))
            {
                await output.WriteLineAsync($"{runs.Key,7} {contenders[0].Name} / {other.Name}: {Ratio(rates[contenders[0].Name], rates[other.Name])}");
            }
        }
    }

    public static double Median(IEnumerable<BenchResult> runs, Func<BenchResult, double> figure)
    {
        double[] sorted = [.. runs.Select(figure).Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>Round by round, since a machine's speed changes more between rounds than within one: the geometric mean, and two standard errors around it.</summary>
    private static string Ratio(IEnumerable<double> ones, IEnumerable<double> others)
    {
        double[] logs = [.. ones.Zip(others, (one, other) => Math.Log(one / other))];
        var mean = logs.Average();
        var error = logs.Length > 1 ? 2 * Math.Sqrt(logs.Sum(log => (log - mean) * (log - mean)) / (logs.Length - 1) / logs.Length) : 0;
        return string.Create(CultureInfo.InvariantCulture, $"{Math.Exp(mean):0.00}, from {Math.Exp(mean - error):0.00} to {Math.Exp(mean + error):0.00} in {logs.Length} rounds");
    }

    private static string Errors(IEnumerable<BenchResult> runs) =>
        string.Join(", ", runs.SelectMany(run => run.Errors).GroupBy(error => error.Key, error => error.Value).Select(error => $"{error.Key}: {error.Sum()}")) is { Length: > 0 } errors ? errors : "none";

    /// <param name="Settings">Of which clients and times are set for each run.</param>
    internal sealed record Contender(string Name, BenchSettings Settings, Func<BenchSettings, Task<BenchResult>> Run);
}
