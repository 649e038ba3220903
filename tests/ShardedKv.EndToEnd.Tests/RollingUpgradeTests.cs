using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Requests;
using ShardedKv.Linearizability.Checking;
using ShardedKv.Linearizability.Histories;
using ShardedKv.Linearizability.Models;
using ShardedKv.Node.Http;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A cluster gets another program, one node at a time, while clients write and read. SKV_OLDER_PROGRAM names the skv that it had before; without it that is the one
/// under test as well, and what is shown is a rolling restart: see tests/README.md.</summary>
public class RollingUpgradeTests(ITestOutputHelper output)
{
    private const int Clients = 3;
    private const int Keys = 24;

    /// <summary>Logs so short that a node which was away for its restart may need a snapshot of the other program.</summary>
    private const string Settings = """
        sharded-kv {
          groups = 3
          shards = 12
          replica.compaction { entries-min = 20, tail-entries-max = 10 }
          store.memtable-age = 200ms
        }
        """;

    /// <summary>A bound against hanging: a node is whole again some seconds after its start.</summary>
    private static readonly TimeSpan HealthyMax = TimeSpan.FromSeconds(60);

    /// <summary>Some of a request's time is the machine's, which other clusters use as well. An election alone would take half a second.</summary>
    private static readonly TimeSpan RequestMax = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private static readonly string[] Groups = ["g0", "g1", "g2", "g3"];

    private static readonly string Newer = SkvProcess.Program;
    private static readonly string Older = Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM") ?? Newer;

    private readonly Stopwatch _began = Stopwatch.StartNew();

    [Trait("Scenario", "41")]
    [Fact]
    public async Task Nodes_are_upgraded_one_by_one_and_one_goes_back_while_every_request_is_done_once()
    {
        Assert.True(File.Exists(Older), $"SKV_OLDER_PROGRAM names {Older}, which is not there. Name a built skv of the last release.");
        var seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}; from {Older} to {Newer}");
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(folder.Path, 3, Settings, prepare: node => node.Program = Older);
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(15));
        var level = await LevelAsync(http, nodes[0]);
        await WriteAsync(http, nodes);
        using var clients = new RecordingClients(nodes.Addresses, Clients, seed, resolves: true, Pause);
        Say($"three nodes at feature level {level}");

        await ChangeAsync(http, nodes, nodes[0], Newer);
        await ChangeAsync(http, nodes, nodes[1], Newer);
        await MoveBothWaysAsync(nodes, nodes[2]);
        await ReadAsync(http, nodes);
        await clients.MoreAsync(100);

        if (Older != Newer)
        {
            await ChangeAsync(http, nodes, nodes[1], Older);
            Assert.Equal(level, await LevelAsync(http, nodes[0]));
            await ChangeAsync(http, nodes, nodes[1], Newer);
        }

        await ChangeAsync(http, nodes, nodes[2], Newer);
        await RisesAsync(http, nodes);
        await clients.MoreAsync(100);

        var history = await clients.EndAsync();
        var snapshots = nodes.All.Sum(node => node.Output.Split(" fetches snapshot").Length - 1);
        Say($"{history.Operations.Count} requests, {clients.Acknowledged} writes; {snapshots} snapshots were fetched");
        await ReadAsync(http, nodes);
        EachAppend.IsThereOnce(history);
        var result = Checker.Check(new KvModel(), history.Operations);
        Assert.True(result.Verdict == Verdict.Ok, $"{result.Verdict}: {string.Join(", ", result.Failures.Select(part => part.Part))}");
        await nodes.Status.WaitForAsync(nodes[0].Address, "all replicas are level", StatusClient.Level);
        await nodes.StopAsync();
        if (Older == Newer)
        {
            IsUneventful(history, nodes);
        }

        Assert.All(Groups, group => Assert.All(nodes.All, node => Assert.Equal(StoreRows.Of(nodes[0].DataDirectory, group), StoreRows.Of(node.DataDirectory, group))));
    }

    [Trait("Scenario", "41")]
    [Fact]
    public async Task Nodes_of_both_programs_have_equal_stores_while_they_run_side_by_side()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(
            folder.Path, 3, "sharded-kv { groups = 3, shards = 12 }", prepare: node => node.Program = Older);
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(30));
        var level = await LevelAsync(http, nodes[0]);
        await ChangeAsync(http, nodes, nodes[0], Newer);
        await ChangeAsync(http, nodes, nodes[1], Newer);

        await Task.WhenAll(nodes.All.Select(node => ChangedRules.ExerciseAsync(http, node.Address, node.Name)));
        await RestsAsync(nodes);

        Assert.Equal(level, await LevelAsync(http, nodes[0]));
        await nodes.StopAsync();

        // A replica whose state hash differs fetches another store, which would hide the difference from the rows.
        Assert.All(nodes.All, node => Assert.DoesNotContain("differs from that of the majority (", node.Output));
        Assert.All(Groups, group => Assert.All(nodes.All, node =>
            Assert.Equal(StoreRows.Of(nodes[0].DataDirectory, group), StoreRows.Of(node.DataDirectory, group))));
    }

    /// <summary>Waits until no log grows any more: keys expire and transactions are cleaned up after the requests.</summary>
    private static async Task RestsAsync(TestNodes nodes)
    {
        var (commits, unchanged) = ("", Stopwatch.StartNew());
        await nodes.Status.WaitForAsync(nodes[0].Address, "no log has grown for three seconds", status =>
        {
            var now = string.Join(' ', status.Groups.Select(group => group.Commit));
            if (now != commits)
            {
                commits = now;
                unchanged.Restart();
            }

            return StatusClient.Level(status) && unchanged.Elapsed > TimeSpan.FromSeconds(3);
        });
    }

    /// <summary>Nobody waits for a node that stops in order, and no log has anything that an operator would have to look at.</summary>
    private void IsUneventful(History<KvInput, KvOutput> history, TestNodes nodes)
    {
        var slowest = history.Operations.Where(operation => operation.Output is not null).Max(operation => Stopwatch.GetElapsedTime(operation.Call, operation.Return));
        Say($"the slowest request took {slowest.TotalMilliseconds:f0} ms");
        Assert.InRange(slowest, TimeSpan.Zero, RequestMax);
        Assert.All(nodes.All, node => Assert.DoesNotContain(
            node.Output.Split(Environment.NewLine), line => line.Contains("[WARNING]", StringComparison.Ordinal) || line.Contains("[ERROR]", StringComparison.Ordinal)));
    }

    /// <summary>As src/docs/upgrades.md says: stop one node, start it with the other program, and wait for skv health.</summary>
    private async Task ChangeAsync(HttpClient http, TestNodes nodes, TestNode node, string program)
    {
        Assert.Equal(0, await node.StopAsync());
        node.Program = program;
        node.Start();
        var since = Stopwatch.StartNew();
        await ReadyAsync(http, node, since);
        while (await SkvProcess.RunAsync("health", "--address", string.Join(',', nodes.Addresses)) is (not 0, var verdict, var error))
        {
            var others = nodes.All.Where(other => other != node).Select(other => $"{other.Name} with {other.Program}");
            Assert.True(
                since.Elapsed < HealthyMax,
                $"""
                {node.Name} was started with {program}, beside {string.Join(" and ", others)}. After {HealthyMax.TotalSeconds} s skv health says:
                {verdict}{error}
                The end of what {node.Name} wrote:
                {string.Join(Environment.NewLine, node.Output.Split(Environment.NewLine).TakeLast(12))}
                """);
        }

        Say($"{node.Name} runs {(program == Newer ? "the newer" : "the older")} program");
    }

    /// <summary>Ends as well when it takes too long: skv health says why. A process for each question would take the processor from the node that starts.</summary>
    private static async Task ReadyAsync(HttpClient http, TestNode node, Stopwatch since)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var isReady = false; !isReady && since.Elapsed < HealthyMax;)
        {
            await timer.WaitForNextTickAsync();
            try
            {
                using var answer = await http.GetAsync(new Uri(node.Address, "/healthz/ready"));
                isReady = answer.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }
        }
    }

    /// <summary>A shard from a group that the older node leads to one that a newer node leads, and another one back.</summary>
    private async Task MoveBothWaysAsync(TestNodes nodes, TestNode older)
    {
        var status = await nodes.Status.WaitForAsync(
            older.Address, "nodes of both programs lead data groups", status => Led(status, older.Name).Any() && Led(status, older.Name).Count() < 3);
        var from = Led(status, older.Name).First();
        var to = status.Groups.First(group => group.Group != 0 && group.LeaderNode != older.Name).Group;
        await Task.WhenAll(MoveAsync(from, to), MoveAsync(to, from));

        async Task MoveAsync(int source, int target)
        {
            var shard = status.Shards.First(shard => shard.Group == source).Shard;
            var moved = await SkvProcess.RunAsync("move", $"s{shard}", $"g{target}", "--wait", "--address", older.Address.Authority);
            Assert.True(moved.Code == 0, $"s{shard} does not move from g{source} to g{target}: {moved.Error}");
            Say($"s{shard} moved from g{source} to g{target}");
        }
    }

    private static IEnumerable<int> Led(ClusterStatus status, string node) =>
        status.Groups.Where(group => group.Group != 0 && group.LeaderNode == node).Select(group => group.Group);

    private async Task RisesAsync(HttpClient http, TestNodes nodes)
    {
        var raised = await SkvProcess.RunAsync("raise-level", "--address", nodes[0].Address.Authority);
        Assert.True(raised.Code == 0, raised.Output + raised.Error);
        Assert.Equal(FeatureLevels.Known, await LevelAsync(http, nodes[0]));
        Say($"feature level {FeatureLevels.Known}");
    }

    private static async Task<int> LevelAsync(HttpClient http, TestNode node) =>
        ConfigurationJson.Read(await http.GetByteArrayAsync(new Uri(node.Address, "/v1/configuration"))).FeatureLevel;

    private static async Task WriteAsync(HttpClient http, TestNodes nodes)
    {
        for (var key = 0; key < Keys; key++)
        {
            using var content = new StringContent($"value {key}");
            using var answer = await http.PutAsync(AddressOf(nodes.All[key % nodes.All.Count], key), content);
            answer.EnsureSuccessStatusCode();
        }
    }

    /// <summary>What was written before the first change, through every node.</summary>
    private static async Task ReadAsync(HttpClient http, TestNodes nodes)
    {
        foreach (var node in nodes.All)
        {
            for (var key = 0; key < Keys; key++)
            {
                Assert.Equal($"value {key}", await http.GetStringAsync(AddressOf(node, key)));
            }
        }
    }

    private static Uri AddressOf(TestNode node, int key) => new(node.Address, $"/v1/kv/before-{key}");

    private void Say(string what) => output.WriteLine($"{_began.Elapsed.TotalSeconds:f1} s: {what}");
}
