using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>How long writes wait while backups fix their instant.</summary>
internal static class CutsMeasurement
{
    public const string Usage = """
        cuts
        64 clients put at three nodes. Compares their longest waits during a backup's cut and between cuts.
        """;

    private const int Clients = 64;
    private const int Cuts = 50;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Phase = TimeSpan.FromMilliseconds(400);

    public static async Task RunAsync(string data, TextWriter output)
    {
        await using var cluster = await RunningCluster.StartAsync(data, FreePorts.Blocks(3), "--nodes", "3");
        await cluster.WaitForAsync(cluster.Addresses[0], "all groups have leaders", StatusClient.HasLeaders);
        using var end = new CancellationTokenSource();
        LoadClient[] clients = [.. Enumerable.Range(0, Clients).Select(client => new LoadClient(
            cluster.Addresses[client % 3], [.. Enumerable.Range(0, 100).Select(key => $"key-{client}-{key}")],
                new byte[256], TimeSpan.Zero))];
        var running = Task.WhenAll(clients.Select(client => Task.Run(() => client.RunAsync(end.Token))));
        await Task.Delay(Warmup);

        using var http = new HttpClient();
        var (during, between, taken) = (new List<(long From, long To)>(), new List<(long From, long To)>(), 0);
        for (var cut = 0; cut < Cuts; cut++)
        {
            var began = Stopwatch.GetTimestamp();
            using var answer = await http.PostAsync(new Uri(cluster.Addresses[cut % 3], "/v1/cuts"), null);
            taken += answer.IsSuccessStatusCode ? 1 : 0;
            await Task.Delay(Phase);
            during.Add((began, Stopwatch.GetTimestamp()));
            await Task.Delay(Phase);
            between.Add((during[^1].To, Stopwatch.GetTimestamp()));
            if (answer.IsSuccessStatusCode)
            {
                // The nodes keep only a few cuts that have not been exported.
                var document = await answer.Content.ReadFromJsonAsync<JsonElement>();
                foreach (var shard in document.GetProperty("shards").EnumerateArray())
                {
                    await http.GetByteArrayAsync(new Uri(cluster.Addresses[0],
                        $"/v1/shards/{shard.GetProperty("shard")}/export?cut={shard.GetProperty("cut")}"));
                }
            }
        }

        await end.CancelAsync();
        await running;
        var answers = new Timeline(clients);
        output.WriteLine(
            $"{taken} of {Cuts} cuts succeeded; {clients.Sum(client => client.Errors)} puts failed. The slowest put of each period:");
        foreach (var (name, periods) in new[] { ("with a cut", during), ("without", between) })
        {
            double[] slowest =
                [.. periods.Select(period => answers.Percentile(1, period.From, period.To).TotalMilliseconds).Order()];
            output.WriteLine(
                $"{name,-12} median {slowest[Cuts / 2],4:f0} ms, longest {slowest[^1],4:f0} ms; {answers.Rate(periods):f0} puts/s");
        }
    }
}
