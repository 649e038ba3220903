using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>The speed and memory of scheduled backups and of a restore, and what clients notice of the backups.
/// </summary>
internal sealed class BackupsMeasurement(TestFolder folder, int mebibytes, TextWriter output)
{
    public const string Usage = """
        backups [MEBIBYTES]
        Loads three nodes with 5,120 MiB of random values. Takes encrypted restore points in a directory while 8 clients
        put, and restores the last point into three new nodes.
        """;

    private const int ValueBytes = 16 * 1024;
    private const int Clients = 8;
    private const int Increments = 2;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ClientPause = TimeSpan.FromMilliseconds(10);

    private readonly string _target = folder.Sub("backups");
    private readonly string _keyFile = folder.Sub("key");

    public async Task RunAsync()
    {
        await File.WriteAllTextAsync(_keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));

        // A file in the target's place holds the first backup back until the data is loaded.
        await File.WriteAllTextAsync(_target, "");
        await using (var source = await StartAsync(
            "source", "--set",
            $"sharded-kv.backup={{target=\"{_target}\",interval=1m,encryption-key-file=\"{_keyFile}\"}}"))
        {
            await LoadAsync(source);
            await BackUpAsync(source);
            await source.StopAsync();
        }

        Directory.Delete(folder.Sub("source"), recursive: true);
        await using var target = await StartAsync("target");
        await MeasureAsync("verify", null, "--check");
        await MeasureAsync("restore, with both verifications", target, "--address", string.Join(',', target.Addresses));
    }

    private static long MemoryOf(int process)
    {
        using var running = Process.GetProcessById(process);
        return running.WorkingSet64 >> 20;
    }

    private static long MemoryOf(RunningCluster? cluster) =>
        cluster is null ? 0 : Enumerable.Range(1, 3).Max(node => MemoryOf(cluster.NodeProcessId($"n{node}")));

    private async Task<RunningCluster> StartAsync(string name, params string[] more)
    {
        var cluster = await RunningCluster.StartAsync(folder.Sub(name), FreePorts.Blocks(3), ["--nodes", "3", .. more]);
        await cluster.WaitForAsync(cluster.Addresses[0], "all groups have leaders", StatusClient.HasLeaders);
        return cluster;
    }

    private async Task LoadAsync(RunningCluster cluster)
    {
        using var client = new KvClient(new KvClientOptions(cluster.Addresses) { Timeout = TimeSpan.FromMinutes(2) });
        var options = new ParallelOptions { MaxDegreeOfParallelism = 64 };
        await Parallel.ForAsync(0, mebibytes * ((1 << 20) / ValueBytes), options, async (number, token) =>
        {
            var put = new Put(Key.FromText($"row-{number:d9}"), RandomNumberGenerator.GetBytes(ValueBytes));
            _ = await client.Store.AskAsync(put, null, token) as Done
                ?? throw new InvalidOperationException("A put failed.");
        });
    }

    private async Task BackUpAsync(RunningCluster cluster)
    {
        using var end = new CancellationTokenSource();
        LoadClient[] clients =
        [
            .. Enumerable.Range(0, Clients).Select(client => new LoadClient(
                cluster.Addresses[client % 3], [.. Enumerable.Range(0, 100).Select(key => $"key-{client}-{key}")],
                new byte[256], ClientPause)),
        ];
        var running = Task.WhenAll(clients.Select(client => Task.Run(() => client.RunAsync(end.Token))));
        await Task.Delay(TimeSpan.FromSeconds(30));
        var rest = Stopwatch.StartNew();
        List<Period> periods = [await PeriodAsync("no backup", cluster, () => rest.Elapsed.TotalSeconds > 20)];
        File.Delete(_target);
        for (var point = 1; point <= 1 + Increments; point++)
        {
            var number = point;
            await PeriodAsync("", cluster, () => Count("data", Directory.EnumerateDirectories) >= number);
            periods.Add(await PeriodAsync(
                point == 1 ? "full backup" : "increment", cluster,
                () => Count("points", Directory.EnumerateFiles) >= number));
        }

        await end.CancelAsync();
        await running;
        var (_, listed, _) = await SkvProcess.RunAsync(
            "backups", "--json", "--from", _target, "--encryption-key-file", _keyFile);
        var added = listed.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonSerializer.Deserialize<JsonElement>(line).GetProperty("newBytes").GetInt64())
                .Prepend(0);
        var answers = new Timeline(clients);
        foreach (var ((name, from, to, memory), bytes) in periods.Zip(added))
        {
            var seconds = Stopwatch.GetElapsedTime(from, to).TotalSeconds;
            output.WriteLine(
                $"{name,-12} {seconds,5:f1} s, {bytes / 1024.0 / 1024,8:f2} MiB written, largest node {memory} MiB; "
                + $"puts: {answers.Rate([(from, to)]):f0}/s, "
                + $"p99 {answers.Percentile(0.99, from, to).TotalMilliseconds:f0} ms, "
                + $"slowest {answers.Percentile(1, from, to).TotalMilliseconds:f0} ms");
        }

        output.WriteLine($"{clients.Sum(client => client.Errors)} puts failed");
    }

    /// <summary>The entries of the cluster's folder in a folder of the target.</summary>
    private int Count(string kind, Func<string, IEnumerable<string>> entries) =>
        Directory.Exists(Path.Combine(_target, kind))
            ? Directory.EnumerateDirectories(Path.Combine(_target, kind)).SelectMany(entries).Count()
            : 0;

    private static async Task<Period> PeriodAsync(string name, RunningCluster cluster, Func<bool> isOver)
    {
        var (from, memory) = (Stopwatch.GetTimestamp(), 0L);
        for (; !isOver(); await Task.Delay(Look))
        {
            memory = Math.Max(memory, MemoryOf(cluster));
        }

        return new Period(name, from, Stopwatch.GetTimestamp(), memory);
    }

    private async Task MeasureAsync(string name, RunningCluster? cluster, params string[] more)
    {
        using var skv = SkvProcess.Create(["restore", "--from", _target, "--encryption-key-file", _keyFile, .. more]);
        var (watch, own, nodes) = (Stopwatch.StartNew(), 0L, 0L);
        skv.Start();
        var errors = skv.StandardError.ReadToEndAsync();
        for (; !skv.HasExited; await Task.Delay(Look), skv.Refresh())
        {
            (own, nodes) = (Math.Max(own, skv.WorkingSet64 >> 20), Math.Max(nodes, MemoryOf(cluster)));
        }

        output.WriteLine(skv.ExitCode != 0 ? await errors
            : $"{name}: {watch.Elapsed.TotalSeconds:f0} s, {mebibytes / watch.Elapsed.TotalSeconds:f1} MiB/s; "
            + $"skv {own} MiB, largest node {nodes} MiB");
    }

    private sealed record Period(string Name, long From, long To, long Memory);
}
