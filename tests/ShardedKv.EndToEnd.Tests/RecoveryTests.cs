using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Real processes lose most of their disks, and an operator follows the manual.</summary>
public sealed class RecoveryTests(ITestOutputHelper output) : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly ConcurrentDictionary<Key, Revision> _acknowledged = new();
    private int _keys;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public Task The_runbook_brings_three_nodes_back_that_have_lost_a_majority_under_load() => RecoverAsync(3, 2);

    [Fact]
    public Task The_runbook_brings_five_nodes_back_that_have_lost_a_majority_under_load() => RecoverAsync(5, 3);

    private async Task RecoverAsync(int count, int lostCount)
    {
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), count, $"sharded-kv {{ groups = {count}, shards = 10, backup.write-hold-max = 1s }}");
        var (lost, survivor) = (nodes.All.Take(lostCount).ToList(), nodes[count - 1]);
        var (code, _, refusal) = await SkvProcess.RunAsync("recover", "--yes", "-a", survivor.Address.Authority);
        Assert.True(code == 3 && refusal.Contains("no recovery is needed", StringComparison.Ordinal), refusal);
        using var client = new KvClient(new KvClientOptions(nodes.Addresses) { Timeout = TimeSpan.FromSeconds(3) });
        await LoseUnderLoadAsync(client, lost, survivor);
        var runbook = new Runbook(_folder.Path, survivor.Address);

        Assert.NotEqual(0, (await runbook.NextAsync()).Code);
        Succeeded(await runbook.NextAsync(), $"Lost nodes: {string.Join(", ", lost.Select(node => node.Name))}");
        var atRisk = await PlannedShardsAsync(survivor);
        var asIs = await runbook.NextAsync();
        Assert.True(asIs.Code == (count == 3 ? 0 : 1), asIs.Text);
        Assert.Equal(3, (await runbook.NextAsync(typed: "no\n")).Code);
        var watch = Stopwatch.StartNew();
        Succeeded(await runbook.RepeatAsync(typed: "recover\n"), "Recovered.");

        using var patient = new KvClient(
            new KvClientOptions([survivor.Address]) { Timeout = TimeSpan.FromSeconds(30) });
        var missing = await CheckWritesAsync(patient, survivor, atRisk);
        Assert.InRange(watch.Elapsed, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        output.WriteLine($"served after {watch.Elapsed}; {missing} of {_acknowledged.Count} writes are lost");
        Succeeded(await runbook.NextAsync(), "keys in 10 shards");
        Assert.Equal(
            0, (await SkvProcess.RunAsync("restore", "--check", "--from", _folder.Sub("before-recovery"))).Code);

        var degraded = await SkvProcess.RunAsync("health", "-a", survivor.Address.Authority);
        Assert.Contains("Start each with an empty data directory", degraded.Output, StringComparison.Ordinal);
        await ReplaceAsync(lost, [.. nodes.All.Except(lost)]);
        var health = await runbook.NextAsync();
        await Eventually.HoldsAsync(
            "the cluster is healthy",
            async () => (health = await runbook.RepeatAsync()).Code == 0,
            () => health.Text + survivor.Output);
        var groups = (await nodes.Status.GetAsync(survivor.Address)).Groups;
        Assert.All(groups, group => Assert.InRange(group.Replicas.Length, 3, 9));
        Assert.True(runbook.IsDone);

        // The new replicas are voters with all the data, so the cluster no longer needs the survivor.
        await survivor.KillAsync();
        using var others = new KvClient(new KvClientOptions([lost[0].Address]) { Timeout = TimeSpan.FromSeconds(30) });
        Assert.Equal(missing, await CheckWritesAsync(others, lost[0], atRisk));
    }

    private static void Succeeded((int Code, string Text) result, string expected) =>
        Assert.True(result.Code == 0 && result.Text.Contains(expected, StringComparison.Ordinal), result.Text);

    private static async Task<int[]> PlannedShardsAsync(TestNode survivor)
    {
        var (_, plan, _) = await SkvProcess.RunAsync(
            "recover", "--dry-run", "--json", "-a", survivor.Address.Authority);
        return JsonSerializer.Deserialize<JsonElement>(plan).GetProperty("shardsAtRisk").Deserialize<int[]>()!;
    }

    private static async Task<bool> AnswersAsync(TestNode node) =>
        !(await SkvProcess.RunAsync("health", "-a", node.Address.Authority)).Output
            .Contains("no node answers", StringComparison.Ordinal);

    /// <summary>One of the nodes first returns with its old data.</summary>
    private static async Task ReplaceAsync(List<TestNode> lost, List<TestNode> survivors)
    {
        foreach (var driver in new[] { 1, 2 })
        {
            // In its second life it reaches no survivor.
            if (driver == 2)
            {
                await lost[0].KillAsync();
                survivors.ForEach(node => Signals.Send(node.ProcessId, Signals.Stop));
            }

            var before = lost[0].Output.Length;
            lost[0].Start();
            await Eventually.HoldsAsync(
                "the lost node says that it is barred",
                () => Task.FromResult(lost[0].Output[before..].Contains("recovered without", StringComparison.Ordinal)),
                () => lost[0].Output);
            await Eventually.HoldsAsync("it answers", () => AnswersAsync(lost[0]), () => lost[0].Output);
        }

        survivors.ForEach(node => Signals.Send(node.ProcessId, Signals.Continue));
        var stale = await SkvProcess.RunAsync(
            "get", "key-1", "--read", "eventual", "--timeout", "2s", "-a", lost[0].Address.Authority);
        Assert.True(stale.Code == 4, stale.Output + stale.Error);
        await lost[0].KillAsync();
        foreach (var node in lost)
        {
            Directory.Delete(node.DataDirectory, recursive: true);
            node.Start();
        }
    }

    /// <summary>The survivor stands still for the last writes, so that it really lacks some.</summary>
    private async Task LoseUnderLoadAsync(KvClient client, List<TestNode> lost, TestNode survivor)
    {
        using var end = new CancellationTokenSource();
        var writers = Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Task.Run(async () =>
        {
            while (!end.IsCancellationRequested)
            {
                var key = NewKey();
                if (await client.Store.AskAsync(new Put(key, key.Memory)) is Done done)
                {
                    _acknowledged[key] = done.Revision;
                }
            }
        })));
        await MoreWritesAsync(500);
        Signals.Send(survivor.ProcessId, Signals.Stop);
        await Task.Delay(TimeSpan.FromSeconds(4));
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        Signals.Send(survivor.ProcessId, Signals.Continue);
        await end.CancelAsync();
        await writers;

        Task MoreWritesAsync(int count) => Eventually.HoldsAsync(
            "clients have written", () => Task.FromResult(_acknowledged.Count >= count), () => survivor.Output);
    }

    /// <summary>Every shard takes a write with a new revision, and only those at risk lack anything.</summary>
    /// <returns>The number of lost writes.</returns>
    private async Task<int> CheckWritesAsync(KvClient client, TestNode node, int[] atRisk)
    {
        using var http = new HttpClient();
        var map = ConfigurationJson.Read(await http.GetByteArrayAsync(new Uri(node.Address, "/v1/configuration")));
        var missing = 0;
        foreach (var shard in _acknowledged.GroupBy(write => ShardOf(write.Key)))
        {
            var key = Enumerable.Range(0, 10_000).Select(_ => NewKey()).First(key => ShardOf(key) == shard.Key);
            var done = Assert.IsType<Done>(await client.Store.AskAsync(new Put(key, key.Memory)));
            Assert.True(done.Revision > shard.Max(write => write.Value), $"shard {shard.Key} gave out {done.Revision}");
            foreach (var chunk in shard.Select(write => write.Key).Chunk(200))
            {
                var replies = Assert.IsType<ManyAnswered>(await client.Store.AskAsync(new GetMany([.. chunk]))).Replies;
                missing += replies.Count(reply => reply is not Found);
                Assert.True(replies.All(reply => reply is Found) || atRisk.Contains(shard.Key),
                    $"shard {shard.Key} lost a write");
            }
        }

        Assert.InRange(missing, 0, _acknowledged.Count - 1);
        return missing;

        int ShardOf(Key key) =>
            map.Shards.Single(shard => shard.Range.Contains(RoutingKey.Of(key.Span, map.Limits.Hashing))).Shard;
    }

    private Key NewKey() => Key.FromText($"key-{Interlocked.Increment(ref _keys)}");
}
