using System.Text.Json;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Voters are lost for good, and the cluster is rebuilt from what a read-only node has.</summary>
[Trait("Category", "Long")]
public sealed class MainSiteLossTests : IDisposable
{
    private const string Cluster = "sharded-kv { groups = 3, shards = 6 }";
    private const string ReadOnly = "sharded-kv.node { read-only = on, refuse-writes = on }";

    private static readonly Key[] Keys = [.. Enumerable.Range(0, 60).Select(number => Key.FromText($"key-{number}"))];

    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_runbook_rebuilds_the_cluster_from_a_read_only_node_that_has_restarted_since_the_loss()
    {
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 5, Cluster, number => number > 3 ? ReadOnly : "", first: 3);
        var (survivor, absent) = (nodes[3], nodes[4]);
        survivor.Start();
        absent.Start();
        await WriteAsync(nodes[0], Keys);
        await HoldsAllKeysAsync(survivor);
        await HoldsAllKeysAsync(absent);
        var (code, _, refusal) = await SkvProcess.RunAsync("recover", "--yes", "-a", survivor.Address.Authority);
        Assert.True(code == 3 && refusal.Contains("no recovery is needed", StringComparison.Ordinal), refusal);

        await absent.KillAsync();
        await Task.WhenAll(nodes.All.Take(3).Select(node => node.KillAsync()));
        var lostAt = DateTimeOffset.UtcNow;
        await PlannedSurvivorAsync(survivor);
        await RestartAsync(survivor);
        var planned = await PlannedSurvivorAsync(survivor);
        Assert.True(planned.GetProperty("becomesVoter").GetBoolean());
        var lastContact = planned.GetProperty("lastContact").GetDateTimeOffset();
        Assert.InRange(lastContact, lostAt.AddSeconds(-10), lostAt.AddSeconds(2));
        Assert.InRange(planned.GetProperty("lastCaughtUp").GetDateTimeOffset(), lostAt.AddSeconds(-15), lastContact);

        // The stores had flushed nothing, so the node has applied its log again without any leader.
        await HoldsAllKeysAsync(survivor);
        await IsReadyAsync(survivor);
        var read = await SkvProcess.RunAsync("get", "key-59", "--read", "eventual", "-a", survivor.Address.Authority);
        Succeeded((read.Code, read.Output + read.Error), "key-59");

        var runbook = new Runbook(_folder.Path, survivor.Address, "The main site is lost");
        Assert.NotEqual(0, (await runbook.NextAsync()).Code);
        var plan = await runbook.NextAsync();
        Succeeded(plan, "Read-only nodes that become voters: n4\nn4 last heard from");
        Succeeded(plan, "n4 last had everything that its leaders had reported at 2");
        Succeeded(await runbook.NextAsync(), "60 keys in 6 shards");
        var recovered = await runbook.NextAsync(typed: "recover\n");
        Succeeded(recovered, "Voters from now on: n4");
        Succeeded(recovered, "bootstrap.nodes must name only survivors: n4.");
        await WriteAsync(survivor, Key.FromText("after the recovery"));
        Succeeded(await runbook.NextAsync(), "61 keys in 6 shards");

        var before = survivor.Output.Length;
        await RestartAsync(survivor);
        await WriteAsync(survivor, Key.FromText("after a restart"));
        Assert.Contains("A recovery has made this node a voter", survivor.Output[before..], StringComparison.Ordinal);
        await IsReadyAsync(survivor);
        await IsBarredAsync(absent);
        Assert.Equal(0, (await SkvProcess.RunAsync("drain", "n5", "--wait", "-a", survivor.Address.Authority)).Code);

        var seed = (await nodes.Status.GetAsync(survivor.Address)).Nodes.Single(node => node.Self).RemotingAddress!;
        await using var first = NewVoter("n6", seed);
        await using var second = NewVoter("n7", seed);
        await nodes.Status.WaitForAsync(survivor.Address, "every group has three replicas", status =>
            status.Groups.All(group => group.Replicas.Length == 3) && StatusClient.Level(status));
        Succeeded(await runbook.NextAsync(), "");
        var health = await runbook.NextAsync();
        await Eventually.HoldsAsync(
            "the cluster is healthy",
            async () => (health = await runbook.RepeatAsync()).Code == 0,
            () => health.Text + survivor.Output);
        Assert.True(runbook.IsDone);

        // The new nodes are voters with all the data, so the cluster no longer needs the survivor.
        await survivor.KillAsync();
        await WriteAsync(first, Key.FromText("without the survivor"));
        await ReadAllKeysAsync(second);
    }

    [Fact]
    public async Task A_surviving_voter_gets_the_writes_that_only_a_read_only_node_has()
    {
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 4, Cluster, number => number > 3 ? ReadOnly : "", first: 3);
        var (voter, copy) = (nodes[2], nodes[3]);
        copy.Start();
        await IsReadyAsync(copy);
        await voter.KillAsync();
        await WriteAsync(nodes[0], Keys);
        await HoldsAllKeysAsync(copy);
        await Task.WhenAll(nodes[0].KillAsync(), nodes[1].KillAsync());
        voter.Start();
        await AnswersAsync(voter);

        var (code, result, plan) = await SkvProcess.RunAsync("recover", "--yes", "-a", voter.Address.Authority);

        Succeeded((code, plan + result), "Rebuilt on n4: g1, g2, g3\n\nRead-only nodes that become voters: none");
        await ReadAllKeysAsync(voter);
        await nodes.Status.WaitForAsync(voter.Address, "the voter leads every group", status =>
            status.Groups.All(group => group is { LeaderNode: "n3", Replicas.Length: 1 }));
        await HoldsAllKeysAsync(voter);
        await HoldsAllKeysAsync(copy);
        Assert.DoesNotContain("has made this node a voter", copy.Output, StringComparison.Ordinal);
    }

    private static void Succeeded((int Code, string Text) result, string expected) =>
        Assert.True(result.Code == 0 && result.Text.Contains(expected, StringComparison.Ordinal), result.Text);

    private static KvClient ClientOf(TestNode node) =>
        new(new KvClientOptions([node.Address]) { Timeout = TimeSpan.FromSeconds(30) });

    private static async Task WriteAsync(TestNode node, params Key[] keys)
    {
        using var client = ClientOf(node);
        foreach (var key in keys)
        {
            Assert.IsType<Done>(await client.Store.AskAsync(new Put(key, key.Memory)));
        }
    }

    private static async Task ReadAllKeysAsync(TestNode node)
    {
        using var client = ClientOf(node);
        foreach (var key in Keys)
        {
            var found = Assert.IsType<Found>(await client.Store.AskAsync(new Get(key)));
            Assert.Equal(key.Memory.ToArray(), found.Value.ToArray());
        }
    }

    private static async Task RestartAsync(TestNode node)
    {
        await node.KillAsync();
        node.Start();
        await AnswersAsync(node);
    }

    private static Task AnswersAsync(TestNode node) => Eventually.HoldsAsync(
        $"{node.Name} answers",
        async () => !(await SkvProcess.RunAsync("health", "-a", node.Address.Authority)).Output
            .Contains("no node answers", StringComparison.Ordinal),
        () => node.Output);

    private static async Task<JsonElement> PlannedSurvivorAsync(TestNode survivor)
    {
        var (code, plan, error) = await SkvProcess.RunAsync(
            "recover", "--dry-run", "--json", "-a", survivor.Address.Authority);
        Assert.True(code == 0, error);
        var listed = JsonSerializer.Deserialize<JsonElement>(plan).GetProperty("readOnlyNodes");
        return Assert.Single(listed.EnumerateArray());
    }

    private static async Task IsReadyAsync(TestNode node)
    {
        await AnswersAsync(node);
        using var http = new HttpClient();
        await Eventually.HoldsAsync(
            $"{node.Name} is ready",
            async () =>
            {
                using var answer = await http.GetAsync(new Uri(node.Address, "/healthz/ready"));
                return answer.IsSuccessStatusCode;
            },
            () => node.Output);
    }

    private static async Task IsBarredAsync(TestNode absent)
    {
        absent.Start();
        await Eventually.HoldsAsync(
            "the absent read-only node says that it is barred",
            () => Task.FromResult(absent.Output.Contains("recovered without", StringComparison.Ordinal)),
            () => absent.Output);
        await AnswersAsync(absent);
        var stale = await SkvProcess.RunAsync(
            "get", "key-1", "--read", "eventual", "--timeout", "2s", "-a", absent.Address.Authority);
        Assert.True(stale.Code == 4, stale.Output + stale.Error);
        await absent.KillAsync();
    }

    /// <summary>A backup as it is shows what the node has on its own disk.</summary>
    private Task HoldsAllKeysAsync(TestNode node) => Eventually.HoldsAsync(
        $"{node.Name} has all keys",
        async () =>
        {
            var folder = _folder.Sub(Path.GetRandomFileName());
            var backup = await SkvProcess.RunAsync("backup", "--as-is", "--out", folder, "-a", node.Address.Authority);
            return (backup.Output + backup.Error).Contains("60 keys in 6 shards", StringComparison.Ordinal);
        },
        () => node.Output);

    private TestNode NewVoter(string name, string seed)
    {
        var ports = FreePorts.Blocks(1);
        var settings = $"sharded-kv.bootstrap.nodes = [\"n4@{seed}\"]\n{Cluster}";
        var node = new TestNode(name, _folder.Sub(name), ports.Http, ports.Remote, settings);
        node.Start();
        return node;
    }
}
