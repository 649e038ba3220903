using System.Diagnostics;
using System.Text.Json.Nodes;
using ShardedKv.Actors.Metrics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Growth;
using static System.FormattableString;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>What it costs to find the busiest and the largest keys.</summary>
internal static class TopKeysMeasurement
{
    public const string Usage = """
        top-keys [ROUNDS]

        First times the sampling of keys by itself, which every request passes. Then 32 clients get keys from three
        nodes with 500,000 keys. Each round (5) measures with and without an operator who searches for the largest keys
        and asks for the busiest every two seconds, in alternating order.
        """;

    private const int Keys = 500_000;
    private const int Clients = 32;

    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan HotKeysInterval = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(int rounds, string data, TextWriter output)
    {
        // The first run warms up.
        _ = SamplingTime();
        output.WriteLine(Invariant($"Sampling takes {SamplingTime().TotalNanoseconds / 1000:0.0} ns per request."));

        using var nodes = new SkvStore("top-keys", Keys, 3, data, SkvProcess.Program, "");
        await nodes.StartAsync();
        await nodes.LoadAsync();
        using var http = new HttpClient { BaseAddress = nodes.Addresses[0] };
        await GetsPerSecondAsync(http, searches: true);
        await GetsPerSecondAsync(http, searches: false);
        var ratios = new List<double>();
        for (var round = 0; round < rounds; round++)
        {
            var first = await GetsPerSecondAsync(http, searches: round % 2 == 0);
            var second = await GetsPerSecondAsync(http, searches: round % 2 != 0);
            ratios.Add(round % 2 == 0 ? first / second : second / first);
        }

        ratios.Sort();
        output.WriteLine(Invariant(
            $"With the operator: {ratios[rounds / 2]:0.000} times the gets ({ratios[0]:0.00} to {ratios[^1]:0.00})."));
    }

    /// <returns>The time for a thousand requests, at a million requests per second.</returns>
    private static TimeSpan SamplingTime()
    {
        const int Requests = 100_000_000;
        var (samples, request) = (new KeySamples(), new Get(Key.FromText("cart/17")));
        var began = Stopwatch.GetTimestamp();
        for (var number = 0; number < Requests; number++)
        {
            samples.Answered(1 + (number >> 20), number, request);
        }

        return Stopwatch.GetElapsedTime(began) / (Requests / 1000);
    }

    private static async Task<double> GetsPerSecondAsync(HttpClient http, bool searches)
    {
        string[] keys = [.. Enumerable.Range(0, 1_000).Select(number => $"absent/{number}")];
        var clients = Enumerable.Range(0, Clients)
            .Select(_ => new LoadClient(http.BaseAddress!, keys, null, TimeSpan.Zero)).ToList();
        using var end = new CancellationTokenSource(Phase);
        var operating = searches
            ? Task.WhenAll(SearchAsync(http, end.Token), AskForBusiestAsync(http, end.Token))
            : Task.CompletedTask;
        await Task.WhenAll(clients.Select(client => client.RunAsync(end.Token)));
        await operating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return operating.IsFaulted
            ? throw operating.Exception
            : clients.Sum(client => client.Answered.Count) / Phase.TotalSeconds;
    }

    private static async Task SearchAsync(HttpClient http, CancellationToken end)
    {
        var after = "";
        while (true)
        {
            // As in all but the first moments of a search, few keys are larger than those that were found.
            var text = await http.GetStringAsync($"/v1/largest-keys?min-bytes=9999&after64={after}", end);
            var page = JsonNode.Parse(text)!;
            after = (string?)page["next64"] ?? "";
            await Task.Delay(TimeSpan.FromMilliseconds((long?)page["pauseMs"] ?? Phase.TotalMilliseconds), end);
        }
    }

    private static async Task AskForBusiestAsync(HttpClient http, CancellationToken end)
    {
        while (true)
        {
            await Task.Delay(HotKeysInterval, end);
            await http.GetStringAsync("/v1/hot-keys", end);
        }
    }
}
