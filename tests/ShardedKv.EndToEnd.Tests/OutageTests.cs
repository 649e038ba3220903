using System.Diagnostics;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>What the only node left says while two of three are dead.</summary>
public sealed class OutageTests
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    /// <summary>Each reads something that exists.</summary>
    private static readonly string[] Reads =
        ["get a", "get a b", "get a --json", "scan", "keys", "scan --count", "lock job", "query"];

    [Fact]
    public async Task The_survivor_names_the_dead_nodes_once_and_no_command_shows_an_empty_result()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(
            folder.Sub("nodes"), 3, "sharded-kv { shards = 4, groups = 2 }");
        var survivor = nodes[0];
        using var http = NodeHttp.Client(WaitMax);
        Assert.Equal(0, (await RunAsync(survivor, "put a 1 b 2")).Code);
        await LogsAsync(survivor, 0, log => log.Contains(" now leads group", StringComparison.Ordinal));
        var healthy = survivor.Output.Length;

        await Task.WhenAll(nodes[1].KillAsync(), nodes[2].KillAsync());
        await LogsAsync(survivor, healthy, log => NamesAllGroups(log, " no leader that this node can reach"));

        var health = await RunAsync(survivor, "health");
        Assert.Equal(4, health.Code);
        Assert.Matches("2 of 3 .*n1.* n2 or n3", health.Output);
        Assert.DoesNotContain("keys are served", (await RunAsync(survivor, "status")).Output, StringComparison.Ordinal);
        await Parallel.ForEachAsync(Reads, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (read, _) =>
        {
            var (code, output, error) = await RunAsync(survivor, $"{read} --timeout 1s");
            Assert.Equal((read, 4, "", true), (read, code, output, error.Length > 0));
        });
        Assert.Equal(2, Lines(await MissingAsync(), "} 1").Length);

        var outage = survivor.Output.Length;
        nodes[1].Start();
        await LogsAsync(survivor, outage, log => NamesAllGroups(log, " now leads group"));

        var since = survivor.Output[healthy..];
        Assert.Single(Lines(since, "Node n2 is down or unreachable."));
        Assert.Single(Lines(since, "Node n3 is down or unreachable."));
        Assert.Single(Lines(since, "Node n2 is back. This node reaches 2 of 3 nodes"));
        Assert.Contains("peer=\"n3\"", Assert.Single(Lines(await MissingAsync(), "} 1")), StringComparison.Ordinal);
        Assert.InRange(Lines(since, "AssociationError", "now gated", "receive buffers").Length, 0, 4);

        async Task<string> MissingAsync() => string.Join(
            '\n', Lines(await http.GetStringAsync(new Uri(survivor.Address, "/metrics")), "shardedkv_peer_missing{"));
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(TestNode node, string words) =>
        SkvProcess.RunAsync([.. words.Split(' '), "--address", node.Address.Authority]);

    private static string[] Lines(string text, params string[] parts) =>
        [.. text.Split('\n').Where(line => parts.Any(part => line.Contains(part, StringComparison.Ordinal)))];

    private static bool NamesAllGroups(string log, string words) =>
        Enumerable.Range(0, 3).All(group => Lines(string.Join('\n', Lines(log, words)), $" g{group}").Length > 0);

    /// <param name="from">Where in the node's output to begin.</param>
    private static async Task LogsAsync(TestNode node, int from, Func<string, bool> isThere)
    {
        for (var since = Stopwatch.StartNew(); !isThere(node.Output[from..]); await Task.Delay(100))
        {
            Assert.True(since.Elapsed < WaitMax, $"The log lacks a line after {WaitMax}:\n{node.Output[from..]}");
        }
    }
}
