using System.Diagnostics;
using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>What watchers of keys that nobody writes cost the writes of other keys.</summary>
internal static class IdleWatchersMeasurement
{
    public const string Usage = """
        idle-watchers [ROUNDS]

        Eight clients put keys through one of three nodes, where event streams watch prefixes that nobody writes. After
        a warm-up, each round (5) measures with 1 and with 3,000 streams, in alternating order. Printed are puts a
        second, and the median of the rounds' ratios.
        """;

    private const int Watchers = 3_000;
    private const int Writers = 8;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(4);

    public static async Task RunAsync(int rounds, string data, TextWriter output)
    {
        await using var cluster = await RunningCluster.StartAsync(data, FreePorts.Blocks(3));
        var node = cluster.Addresses[0];
        await cluster.WaitForAsync(node, "all groups have leaders", StatusClient.HasLeaders);
        using var lone = await WatchAsync(node, 0);
        await PutsPerSecondAsync(node, Watchers, Warmup);

        var ratios = new List<double>();
        for (var round = 0; round < rounds; round++)
        {
            var rates = new Dictionary<int, double>();
            foreach (var watchers in round % 2 == 0 ? new[] { 1, Watchers } : [Watchers, 1])
            {
                rates[watchers] = await PutsPerSecondAsync(node, watchers, Phase);
            }

            ratios.Add(rates[Watchers] / rates[1]);
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{rates[1],6:0} puts/s with 1, {rates[Watchers],6:0} with {Watchers}"));
        }

        ratios.Sort();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"ratio {ratios[rounds / 2]:0.00}, from {ratios[0]:0.00} to {ratios[^1]:0.00}"));
    }

    /// <param name="watchers">With the one that is always there.</param>
    private static async Task<double> PutsPerSecondAsync(Uri node, int watchers, TimeSpan time)
    {
        var streams = new List<WatchSocket>();
        try
        {
            foreach (var numbers in Enumerable.Range(1, watchers - 1).Chunk(10))
            {
                streams.AddRange(await Task.WhenAll(numbers.Select(number => WatchAsync(node, number))));
            }

            var writers = Enumerable.Range(0, Writers)
                .Select(writer => Enumerable.Range(0, 500).Select(key => $"busy/{writer}/{key}").ToArray())
                .Select(keys => new LoadClient(node, keys, new byte[256], TimeSpan.Zero))
                .ToArray();
            using var end = new CancellationTokenSource(Settling + time);
            var began = Stopwatch.GetTimestamp();
            await Task.WhenAll(writers.Select(writer => writer.RunAsync(end.Token)));
            var counted = writers.SelectMany(writer => writer.Answered)
                .Count(at => Stopwatch.GetElapsedTime(began, at) > Settling);
            return counted / time.TotalSeconds;
        }
        finally
        {
            streams.ForEach(stream => stream.Dispose());
        }
    }

    private static Task<WatchSocket> WatchAsync(Uri node, int number) => WatchSocket.OpenAsync(
        node, HttpRequestText.Of("GET", node, $"/v1/watch?prefix=idle/{number}/", null), "event: begun", () => { });
}
