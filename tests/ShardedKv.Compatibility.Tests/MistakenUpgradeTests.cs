using System.Net;
using System.Security.Cryptography;
using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Compatibility.Tests;

/// <summary>An operator begins a rolling upgrade of a cluster below level 54. The last release stands for the old
/// program: it runs the data of an earlier release at that data's level.</summary>
[Trait("Category", "Long")]
public sealed class MistakenUpgradeTests : IAsyncLifetime, IDisposable
{
    private static readonly string? Older = Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM");
    private static readonly Release Stored = new("779c931");

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(3);
    private readonly List<RunningNode> _nodes = [];

    [SkippableFact]
    public async Task The_node_leaves_its_data_alone_and_the_way_through_the_last_release_works()
    {
        Skip.If(Older is null, "SKV_OLDER_PROGRAM names the program to upgrade from");
        await Stored.UnpackAsync("segmented-log/data", _folder.Path);
        _nodes.AddRange(Enumerable.Range(0, 3).Select(node => Start(node, Older)));
        await Task.WhenAll(_nodes.Select(node => node.ReadyAsync(_http)));
        await StopAsync(0);
        var before = FilesOfFirstNode();

        _nodes[0] = Start(0, SkvProcess.Program);
        var refusal = await _nodes[0].LineAsync("This node cannot serve");

        Assert.Contains("feature level 50", refusal, StringComparison.Ordinal);
        Assert.Contains("stop all nodes", refusal, StringComparison.Ordinal);
        Assert.Contains("skv raise-level", refusal, StringComparison.Ordinal);

        // A node that has met no earlier release would have started its replicas by now.
        await Task.Delay(2 * UpgradeGate.ListensFor);
        using var ready = await _http.GetAsync(new Uri(_nodes[0].Address, "/healthz/ready"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains("stop all nodes", await ready.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await StopAsync(0);
        Assert.Equal(before, FilesOfFirstNode());

        _nodes[0] = Start(0, Older);
        await _nodes[0].ReadyAsync(_http);

        // This time the operator leaves the refused node running.
        await StopAsync(0);
        _nodes[0] = Start(0, SkvProcess.Program);
        await _nodes[0].LineAsync("This node cannot serve");
        var misplaced = await SkvProcess.RunAsync("raise-level", "--address", $"{_nodes[0].Address}");
        Assert.Contains("a rolling upgrade does not work", misplaced.Error, StringComparison.Ordinal);
        var raised = await SkvProcess.RunOtherAsync(Older, ["raise-level", "--address", $"{_nodes[1].Address}"]);
        Assert.True(raised.Code == 0, raised.Error + raised.Output);
        await _nodes[0].ReadyAsync(_http);
        for (var node = 1; node < _nodes.Count; node++)
        {
            await StopAsync(node);
            _nodes[node] = Start(node, SkvProcess.Program);
            await _nodes[node].ReadyAsync(_http);
            Differences.AreNone(await Stored.Cluster("segmented-log")
                .DifferentKeysAsync(_http, [.. _nodes.Select(running => running.Address)]));
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }

    private RunningNode Start(int node, string program)
    {
        var first = Enumerable.Range(0, 3).Select(at => $"\"n{at + 1}@127.0.0.1:{_ports.Remote + at}\"");
        return RunningNode.StartOther(
            program,
            Stored.Settings($"three-nodes/n{node + 1}.conf"),
            _ports.Http + node,
            new Dictionary<string, string> { ["SKV_DATA"] = _folder.Path },
            $"sharded-kv.http.port={_ports.Http + node}",
            $"akka.remote.dot-netty.tcp.port={_ports.Remote + node}",
            $"sharded-kv.bootstrap.nodes=[{string.Join(',', first)}]");
    }

    private async Task StopAsync(int node) => Assert.Equal(0, await _nodes[node].StopAsync());

    /// <summary>Leaves out the lock, and the unfinished files that every program deletes when it starts.</summary>
    private List<string> FilesOfFirstNode() =>
    [
        .. Directory.GetFiles(_folder.Sub("n1"), "*", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(file) != "LOCK" && Path.GetExtension(file) != ".tmp")
            .Select(file => $"{Path.GetRelativePath(_folder.Path, file)} {HashOf(file)}")
            .Order(StringComparer.Ordinal),
    ];

    private static string HashOf(string file) => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)));
}
