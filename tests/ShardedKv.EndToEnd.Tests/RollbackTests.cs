using System.Text.RegularExpressions;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Requests;
using ShardedKv.Linearizability.Checking;
using ShardedKv.Linearizability.Models;
using ShardedKv.Node.Http;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>All nodes get today's program, and then the one that SKV_OLDER_PROGRAM names again.</summary>
public sealed partial class RollbackTests : IDisposable
{
    private const string Settings = "sharded-kv { groups = 3, shards = 12 }";

    private static readonly string Newer = SkvProcess.Program;
    private static readonly string Older = Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM") ?? Newer;

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = NodeHttp.Client(TimeSpan.FromSeconds(30));

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_whole_cluster_goes_back_to_the_last_release_which_reads_its_data_and_backups()
    {
        var (single, points) = (_folder.Sub("single"), Directory.CreateDirectory(_folder.Sub("points")).FullName);
        await using var nodes = await StartAsync($"sharded-kv.backup.target = \"{points}\"");
        var level = await LevelAsync(nodes);
        using var clients = new RecordingClients(nodes.Addresses, 3, 1, resolves: true, TimeSpan.FromMilliseconds(20));
        await using var readOnly = await AddReadOnlyAsync(nodes);
        TestNode[] all = [.. nodes.All, readOnly];

        await ChangeAsync(nodes, all, Newer, null);
        await RunAsync(Newer, nodes, "role", "add", "shop", "--read", "cart/");
        await RunAsync(Newer, nodes, "user", "add", "checkout", "--role", "shop", "--no-password");
        await RunAsync(Newer, nodes, "token", "create", "--user", "checkout");
        using var both = new StringContent(
            """{"then":[{"op":"put","key":"later-a","value":"v"},{"op":"put","key":"later-b","value":"v"}]}""");
        (await _http.PostAsync(new Uri(nodes[0].Address, "/v1/transaction"), both)).EnsureSuccessStatusCode();
        await ChangedRules.ExerciseAsync(_http, nodes[1].Address, "rules");
        var owner = (await StatusAsync(nodes, _ => true)).Shards[0].Group;
        await RunAsync(Newer, nodes, "move", "s0", $"g{(owner % 3) + 1}", "--wait");
        await RunAsync(Newer, nodes, "backup", "--out", single);
        await RunAsync(Newer, nodes, "backups", "take");
        await RunAsync(Older, null, "restore", "--check", "--from", points);

        await clients.MoreAsync(100);
        await ChangeAsync(nodes, all, Older, null);
        await clients.MoreAsync(100);

        var history = await clients.EndAsync();
        EachAppend.IsThereOnce(history);
        Assert.Equal(Verdict.Ok, Checker.Check(new KvModel(), history.Operations).Verdict);
        Assert.Equal(level, await LevelAsync(nodes));
        Assert.Equal("v", await _http.GetStringAsync(new Uri(nodes[2].Address, "/v1/kv/later-a")));
        Assert.Equal("v", await _http.GetStringAsync(new Uri(all[^1].Address, "/v1/kv/later-b?read=eventual")));
        Assert.Matches("checkout .*shop", await RunAsync(Older, nodes, "user", "list"));
        Assert.Contains("checkout", await RunAsync(Older, nodes, "token", "list"));
        await RunAsync(Older, null, "restore", "--check", "--from", single);
        await nodes.StopAsync();
        Assert.All(all, node => Assert.DoesNotContain("differs from that of the majority", node.Output));
    }

    /// <summary>With an older program of today's level, only the command's answer is left to check.</summary>
    [Fact]
    public async Task A_waiting_level_outlives_restarts_begins_again_after_a_rollback_and_can_be_raised()
    {
        await using var nodes = await StartAsync("");
        var level = await LevelAsync(nodes);
        await ChangeAsync(nodes, nodes.All.Take(2), Newer, "10m");
        if (level < FeatureLevels.Known)
        {
            var early = await SkvProcess.RunAsync("raise-level", "--address", nodes[0].Address.Authority);
            Assert.True(early.Code == 3 && early.Error.Contains("on n3", StringComparison.Ordinal), early.Error);
            await ChangeAsync(nodes, [nodes[2]], Newer, "10m");
            await StatusAsync(nodes, status => status.Nodes.All(node => node.LevelWaitMs < 585_000));
            Assert.Contains(
                $"note: feature level {FeatureLevels.Known} takes effect", await RunAsync(Newer, nodes, "health"));

            await RestartAllAsync(nodes, Newer, "10m");
            Assert.All((await StatusAsync(nodes, _ => true)).Nodes, node => Assert.InRange(node.LevelWaitMs!.Value, 1, 593_000));

            await RestartAllAsync(nodes, Older, null);
            await RestartAllAsync(nodes, Newer, "10m");
            var again = await StatusAsync(nodes, _ => true);
            Assert.All(again.Nodes, node => Assert.InRange(node.LevelWaitMs!.Value, 600_000 - node.UptimeMs!.Value, 600_000));
            Assert.Equal(level, again.FeatureLevel);
        }

        var follower = (await StatusAsync(nodes, _ => true)).Groups[0].LeaderNode == "n1" ? nodes[1] : nodes[0];
        var raised = await SkvProcess.RunAsync("raise-level", "--address", follower.Address.Authority);

        Assert.Equal((0, $"the cluster is at feature level {FeatureLevels.Known}\n", ""), raised);
        await StatusAsync(nodes, status => status.FeatureLevel == FeatureLevels.Known
            && !status.Health!.Findings.Any(finding => finding.Code.StartsWith("level-", StringComparison.Ordinal)));
    }

    private static Task<ClusterStatus> StatusAsync(TestNodes nodes, Func<ClusterStatus, bool> condition) =>
        nodes.Status.WaitForAsync(
            nodes[0].Address, "the expected status", status => status.Nodes.All(node => node.Reachable) && condition(status));

    /// <param name="nodes">Null for a command that needs no cluster.</param>
    private static async Task<string> RunAsync(string program, TestNodes? nodes, params string[] arguments)
    {
        string[] address = nodes is null ? [] : ["--address", nodes[0].Address.Authority];
        var (code, output, error) = await SkvProcess.RunOtherAsync(program, [.. arguments, .. address]);
        Assert.True(code == 0, $"{program} {string.Join(' ', arguments)} ends with {code}: {output}{error}");
        return output;
    }

    /// <param name="raiseAfter">Null leaves the setting out.</param>
    private static void Start(TestNode node, string program, string? raiseAfter)
    {
        node.EditSettings(text =>
            RaiseAfter().Replace(text, "") + (raiseAfter is null ? "" : $"\nsharded-kv.raise-level-after = {raiseAfter}"));
        node.Program = program;
        node.Start();
    }

    private static async Task ChangeAsync(
        TestNodes nodes, IEnumerable<TestNode> changed, string program, string? raiseAfter)
    {
        foreach (var node in changed)
        {
            Assert.Equal(0, await node.StopAsync());
            Start(node, program, raiseAfter);
            await HealthyAsync(nodes, node);
        }
    }

    private static async Task RestartAllAsync(TestNodes nodes, string program, string? raiseAfter)
    {
        await nodes.StopAsync();
        nodes.All.ToList().ForEach(node => Start(node, program, raiseAfter));
        await HealthyAsync(nodes, nodes[0]);
    }

    /// <param name="asked">The others call the cluster healthy while a read-only node is still starting.</param>
    private static async Task HealthyAsync(TestNodes nodes, TestNode asked)
    {
        await nodes.HaveLeadersAsync();
        await Eventually.HoldsAsync(
            "a healthy cluster",
            async () => (await SkvProcess.RunAsync("health", "--address", asked.Address.Authority)).Code == 0,
            () => string.Join(Environment.NewLine, nodes.All.Select(node => node.Output)));
    }

    private async Task<int> LevelAsync(TestNodes nodes) =>
        ConfigurationJson.Read(await _http.GetByteArrayAsync(new Uri(nodes[0].Address, "/v1/configuration"))).FeatureLevel;

    private async Task<TestNode> AddReadOnlyAsync(TestNodes nodes)
    {
        var (ports, voter) = (FreePorts.Blocks(1), (await StatusAsync(nodes, _ => true)).Nodes[0]);
        var settings = $$"""
            {{Settings}}
            sharded-kv { node.read-only = on, bootstrap.nodes = ["{{voter.Name}}@{{voter.RemotingAddress}}"] }
            """;
        var node = new TestNode("n4", _folder.Sub("n4"), ports.Http, ports.Remote, settings);
        Start(node, Older, null);
        await StatusAsync(nodes, status => status.Groups.All(group => !group.ReadOnlyReplicas.IsEmpty));
        return node;
    }

    private Task<TestNodes> StartAsync(string settings) =>
        TestNodes.StartAsync(_folder.Path, 3, $"{Settings}\n{settings}", prepare: node => node.Program = Older);

    [GeneratedRegex(@"\nsharded-kv\.raise-level-after = \w+")]
    private static partial Regex RaiseAfter();
}
