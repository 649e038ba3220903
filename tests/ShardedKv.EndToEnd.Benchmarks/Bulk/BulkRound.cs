using System.Diagnostics;
using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Status;
using ShardedKv.EndToEnd.Benchmarks.Growth;

namespace ShardedKv.EndToEnd.Benchmarks.Bulk;

/// <summary>Takes one build of skv through the steps of <see cref="BulkMeasurement"/>, with the commands that an
/// operator would use. Each time includes the start of that command.</summary>
internal sealed class BulkRound(BulkOptions options, BulkData data, string program, string folder, TextWriter log)
{
    private const int Nodes = 3;
    private const int Clients = 8;
    private const int KeysOfClient = 20_000;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan WithoutMove = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LightPause = TimeSpan.FromMilliseconds(40);

    /// <summary>The clients stop after this long, so that a move which they starve still ends.</summary>
    private static readonly TimeSpan LoadMax = TimeSpan.FromMinutes(4);

    private readonly List<BulkResult> _results = [];
    private double _baselineRate;

    public async Task<List<BulkResult>> RunAsync()
    {
        Directory.CreateDirectory(folder);
        _baselineRate = Enumerable.Range(0, 3).Select(_ => MeasureBaseline()).Order().ElementAt(1);
        if (File.Exists(data.Export))
        {
            using (var imported = await StartAsync("imported"))
            {
                await TimeAsync(
                    BulkStep.Import, data.Bytes, imported, () => imported.RunSkvAsync("import", data.Export));
            }

            Directory.Delete(Path.Combine(folder, "imported"), recursive: true);
        }

        using var nodes = await StartAsync("restored");
        await TimeAsync(BulkStep.Restore, data.Bytes, nodes, () => nodes.RunSkvAsync("restore", "--from", data.Backup));
        if (options.Steps.Contains(BulkStep.Backup))
        {
            var backup = Path.Combine(folder, "backup");
            await TimeAsync(BulkStep.Backup, data.Bytes, nodes, () => nodes.RunSkvAsync("backup", "--out", backup));
            Directory.Delete(backup, recursive: true);
        }

        if (options.Steps.Contains(BulkStep.Move))
        {
            await TimeAsync(BulkStep.Move, await BytesOfAsync(nodes, 3), nodes, () => LeaveAsync(nodes, 3));
        }

        if (options.Steps.Contains(BulkStep.Load))
        {
            await MoveUnderLoadAsync(nodes);
        }

        if (options.Steps.Contains(BulkStep.Rebuild))
        {
            await RebuildAsync(nodes);
        }

        if (options.Steps.Contains(BulkStep.Restart))
        {
            await nodes.SettleAsync();
            nodes.Dispose();
            Record(BulkStep.Restart, data.Bytes, await nodes.StartAsync(), null);
        }

        if (options.Steps.Contains(BulkStep.HandOver))
        {
            await HandOverAsync(nodes);
        }

        return _results;
    }

    private static Task LeaveAsync(SkvStore nodes, int group) =>
        nodes.RunSkvAsync("leave", $"g{group}", "--wait", "--timeout", "60m");

    private static async Task<ClusterStatus> WaitForAsync(SkvStore nodes, string what, Func<ClusterStatus, bool> isSo)
    {
        using var client = new StatusClient(() => "");
        for (var triesLeft = 20; ; triesLeft--)
        {
            try
            {
                return await client.WaitForAsync(nodes.Addresses[0], what, isSo);
            }
            catch (TimeoutException) when (triesLeft > 0)
            {
                // Much data takes longer than the client waits.
            }
        }
    }

    /// <summary>The most memory that any of the nodes has had so far.</summary>
    private static string PeakMemoryOf(SkvStore nodes) => nodes.ProcessIds.Max(id => long.Parse(
        File.ReadLines($"/proc/{id}/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal))[6..^2],
        CultureInfo.InvariantCulture)) / 1024 + " MiB";

    private async Task<SkvStore> StartAsync(string name)
    {
        var settings = (options.Steps.Contains(BulkStep.HandOver) ? "node.temporary = on\n" : "") + options.Settings;
        var nodes = new SkvStore(name, 0, Nodes, Path.Combine(folder, name), program, settings);
        try
        {
            await nodes.StartAsync();
            await WaitForAsync(nodes, "all replicas have caught up", StatusClient.Level);
            return nodes;
        }
        catch
        {
            nodes.Dispose();
            throw;
        }
    }

    /// <returns>The rate in MB/s, with each byte counted once.</returns>
    private double MeasureBaseline()
    {
        var (block, blocks) = (new byte[1_000_000], Math.Min(data.Bytes / 1_000_000, 1_000));
        Random.Shared.NextBytes(block);
        string[] paths = [.. Enumerable.Range(0, Nodes).Select(copy => Path.Combine(folder, $"baseline-{copy}"))];
        var since = Stopwatch.StartNew();
        foreach (var path in paths)
        {
            using var file = File.Create(path);
            for (var left = blocks; left > 0; left--)
            {
                file.Write(block);
            }

            file.Flush(flushToDisk: true);
        }

        var rate = blocks / since.Elapsed.TotalSeconds;
        Array.ForEach(paths, File.Delete);
        return rate;
    }

    private async Task<long> BytesOfAsync(SkvStore nodes, int group)
    {
        var shards = (await WaitForAsync(nodes, "all groups have leaders", StatusClient.HasLeaders)).Shards;
        return data.Bytes * shards.Count(shard => shard.Group == group) / shards.Length;
    }

    private async Task MoveUnderLoadAsync(SkvStore nodes)
    {
        var bytes = await BytesOfAsync(nodes, 2);
        var value = new byte[BulkData.SmallValueBytes];
        Random.Shared.NextBytes(value);
        LoadClient[] clients = [.. Enumerable.Range(0, Clients).Select(number => new LoadClient(
            nodes.Addresses[number % Nodes], data.KeysForClients(KeysOfClient), value, TimeSpan.Zero))];
        await nodes.SettleAsync();
        using var end = new CancellationTokenSource(WarmUp + WithoutMove + LoadMax);
        var running = Task.WhenAll(clients.Select(client => Task.Run(() => client.RunAsync(end.Token))));
        await Task.Delay(WarmUp);
        var warm = Stopwatch.GetTimestamp();
        await Task.Delay(WithoutMove);
        var begun = Stopwatch.GetTimestamp();
        await LeaveAsync(nodes, 2);
        var moved = Stopwatch.GetTimestamp();
        await end.CancelAsync();
        await running;

        var puts = new Timeline(clients);
        var (before, during) = (puts.Percentile(0.99, warm, begun), puts.Percentile(0.99, begun, moved));
        var remark = string.Create(
            CultureInfo.InvariantCulture,
            $"p99 from {before.TotalMilliseconds:f1} to {during.TotalMilliseconds:f1} ms, "
            + $"puts/s from {puts.Rate([(warm, begun)]):f0} to {puts.Rate([(begun, moved)]):f0}, "
            + $"{clients.Sum(client => client.Errors)} errors");
        Record(BulkStep.Load, bytes, Stopwatch.GetElapsedTime(begun, moved), remark);
    }

    private async Task RebuildAsync(SkvStore nodes)
    {
        var status = await WaitForAsync(nodes, "all groups have leaders", StatusClient.HasLeaders);
        var old = status.Groups.SelectMany(Replicas).ToHashSet();
        await TimeAsync(BulkStep.Rebuild, data.Bytes, nodes, () =>
        {
            nodes.WipeNode(Nodes - 1);
            return WaitForAsync(nodes, "the node has new replicas", now => StatusClient.Level(now)
                && now.Groups.All(group => Replicas(group).Count(old.Contains) == Nodes - 1
                    && group.Replicas.Length == Nodes));
        });

        static IEnumerable<(int, long)> Replicas(GroupRow group) =>
            group.Replicas.Select(replica => (group.Group, (long)replica.Replica));
    }

    private async Task HandOverAsync(SkvStore nodes)
    {
        await WaitForAsync(nodes, "all replicas have caught up", StatusClient.Level);
        await nodes.SettleAsync();
        LoadClient[] clients = [.. Enumerable.Range(0, Clients).Select(number => new LoadClient(
            nodes.Addresses[number % (Nodes - 1)], data.KeysForClients(KeysOfClient),
            new byte[BulkData.SmallValueBytes], LightPause))];
        using var end = new CancellationTokenSource();
        var running = Task.WhenAll(clients.Select(client => Task.Run(() => client.RunAsync(end.Token))));
        nodes.AddNode();
        await WaitForAsync(nodes, "the successor has joined", status => status.Nodes.Length > Nodes);
        var begun = Stopwatch.GetTimestamp();
        await nodes.StopNodeAsync(Nodes - 1);
        var ended = Stopwatch.GetTimestamp();
        await end.CancelAsync();
        await running;

        var left = (await WaitForAsync(nodes, "all groups have leaders", StatusClient.HasLeaders)).Groups
            .Count(group => group.Replicas.Any(replica => replica.Node == $"n{Nodes - 1}"));
        var puts = new Timeline(clients);
        var remark = string.Create(
            CultureInfo.InvariantCulture,
            $"{left} replicas not handed over, {puts.Rate([(begun, ended)]):f0} puts/s with a p99 of "
            + $"{puts.Percentile(0.99, begun, ended).TotalMilliseconds:f0} ms, "
            + $"{clients.Sum(client => client.Errors)} errors");
        Record(BulkStep.HandOver, data.Bytes, Stopwatch.GetElapsedTime(begun, ended), remark);
    }

    private async Task TimeAsync(BulkStep step, long bytes, SkvStore nodes, Func<Task> work)
    {
        await nodes.SettleAsync();
        var since = Stopwatch.StartNew();
        await work();
        Record(step, bytes, since.Elapsed, PeakMemoryOf(nodes));
    }

    private void Record(BulkStep step, long bytes, TimeSpan time, string? remark)
    {
        _results.Add(new BulkResult(step, bytes, time.TotalSeconds, _baselineRate, remark));
        log.WriteLine($"  {step}: {time.TotalSeconds:f1} s, {_results[^1].Rate:f1} MB/s; {remark}");
    }
}
