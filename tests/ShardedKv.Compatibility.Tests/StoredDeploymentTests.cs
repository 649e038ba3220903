using System.Text.Json.Nodes;
using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;

namespace ShardedKv.Compatibility.Tests;

/// <summary>A cluster in which an earlier commit has retired nodes and cancelled an operation still opens whole,
/// with its read-only node if it has one.</summary>
[Trait("Category", "Long")]
public sealed class StoredDeploymentTests : IDisposable
{
    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Deployments");

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };

    public static TheoryData<string> Commits => new(
        Directory.GetDirectories(Root).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(Commits))]
    public async Task A_cluster_that_has_shrunk_keeps_its_keys_and_takes_back_the_node_that_was_handing_over(
        string commit)
    {
        var fixture = Path.Combine(Root, commit);
        await Archives.UnpackAsync(Path.Combine(fixture, "data.tar.gz"), _folder.Path);
        var ports = FreePorts.Blocks(5);

        await using var first = Start(0, ports);
        await using var second = Start(1, ports);
        if (!Directory.Exists(_folder.Sub("n3")))
        {
            // From feature level 53 on, n3 has finished its hand-over. So it comes back with an empty directory.
            await Task.WhenAll(first.ReadyAsync(_http), second.ReadyAsync(_http));
            Assert.All(await GroupsAsync(first.Address), group => Assert.Equal(["n1", "n2"], VotersOf(group)));
        }

        await using var third = Start(2, ports);
        await using var readOnly = Directory.Exists(_folder.Sub("n5")) ? Start(4, ports, isReadOnly: true) : null;
        RunningNode[] nodes = readOnly is null ? [first, second, third] : [first, second, third, readOnly];
        await Task.WhenAll(nodes.Select(node => node.ReadyAsync(_http)));

        Differences.AreNone(
            await new RecordedCluster(fixture).DifferentKeysAsync(_http, [.. nodes.Select(node => node.Address)]));
        var operation = Assert.Single(await FinishedOperationsAsync(first.Address));
        Assert.Equal("it was cancelled", (string?)operation!["reason"]);
        var groups = await GroupsAsync(first.Address);
        Assert.Equal(["n1", "n2", "n3"], VotersOf(groups[0]));
        Assert.All(groups, group => Assert.Equal(
            readOnly is null ? [] : ["n5"],
            group!["readOnlyReplicas"]?.AsArray().Select(replica => (string?)replica!["node"]) ?? []));
    }

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }

    private static IEnumerable<string?> VotersOf(JsonNode? group) =>
        group!["replicas"]!.AsArray().Select(replica => (string?)replica!["node"]).Order();

    private async Task<JsonArray> GroupsAsync(Uri node) =>
        JsonNode.Parse(await _http.GetStringAsync(new Uri(node, "/v1/status")))!["groups"]!.AsArray();

    private RunningNode Start(int index, (int Http, int Remote) ports, bool isReadOnly = false)
    {
        var founders = Enumerable.Range(0, 4).Select(at => $"\"n{at + 1}@127.0.0.1:{ports.Remote + at}\"");
        return RunningNode.Start(
            isReadOnly
                ? new Release("779c931").Settings("three-nodes/read-only.conf")
                : new Release("796674c").Settings($"three-nodes/n{index + 1}.conf"),
            ports.Http + index,
            new Dictionary<string, string>(),
            $"sharded-kv.node.name=n{index + 1}",
            $"sharded-kv.node.data-directory=\"{_folder.Sub($"n{index + 1}").Replace('\\', '/')}\"",
            $"sharded-kv.http.port={ports.Http + index}",
            $"akka.remote.dot-netty.tcp.port={ports.Remote + index}",
            $"sharded-kv.bootstrap.nodes=[{string.Join(',', founders)}]",
            "sharded-kv.shards=4",
            "sharded-kv.groups=2");
    }

    /// <summary>Waits until no operation is pending.</summary>
    private async Task<JsonArray> FinishedOperationsAsync(Uri node)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        var list = new Uri(node, "/v1/controller/operations?read=eventual");
        while (true)
        {
            var operations = JsonNode.Parse(await _http.GetStringAsync(list, patience.Token))!["operations"]!.AsArray();
            if (operations.All(operation => (string?)operation!["state"] != "pending"))
            {
                return operations;
            }

            await timer.WaitForNextTickAsync(patience.Token);
        }
    }
}
