using System.Text.Json.Nodes;
using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;

namespace ShardedKv.Compatibility.Tests;

/// <summary>The restore points and the recovered nodes of earlier commits still open whole.</summary>
[Trait("Category", "Long")]
public sealed class StoredRecoveryTests : IDisposable
{
    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Recoveries");

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };

    public static TheoryData<string> CommitsWith(string fixture) => new(Directory.GetDirectories(Root)
        .Where(folder => Directory.Exists(Path.Combine(folder, fixture)))
        .Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(CommitsWith), "points")]
    public async Task An_encrypted_restore_point_of_several_layers_restores_with_its_revisions(string commit)
    {
        var fixture = Path.Combine(Root, commit, "points");
        await Archives.UnpackAsync(Path.Combine(fixture, "data.tar.gz"), _folder.Sub("points"));
        await using var cluster = await RunningCluster.StartAsync(
            _folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "5");

        var restored = await SkvProcess.RunAsync(
            "restore", "--from", _folder.Sub("points"), "--address", cluster.Addresses[0].ToString(),
            "--encryption-key-file", Path.Combine(Root, commit, "backup.key"));

        Assert.True(restored.Code == 0, restored.Error + restored.Output);
        Differences.AreNone(await new RecordedCluster(fixture).DifferentKeysAsync(_http, cluster.Addresses));
    }

    [Theory, MemberData(nameof(CommitsWith), "recovered")]
    public async Task A_node_that_was_killed_after_a_recovery_has_its_keys_and_knows_the_lost_nodes(string commit)
    {
        var fixture = Path.Combine(Root, commit, "recovered");
        await Archives.UnpackAsync(Path.Combine(fixture, "data.tar.gz"), _folder.Path);
        var ports = FreePorts.Blocks(3);
        var first = string.Join(
            ',', Enumerable.Range(0, 3).Select(at => $"\"n{at + 1}@127.0.0.1:{ports.Remote + at}\""));

        await using var node = RunningNode.Start(
            new Release("d557741").Settings("three-nodes/n1.conf"),
            ports.Http,
            new Dictionary<string, string> { ["SKV_DATA"] = _folder.Path },
            $"sharded-kv.http.port={ports.Http}",
            $"akka.remote.dot-netty.tcp.port={ports.Remote}",
            $"sharded-kv.bootstrap.nodes=[{first}]",
            "sharded-kv.shards=4",
            "sharded-kv.groups=2");
        await node.ReadyAsync(_http);

        Differences.AreNone(await new RecordedCluster(fixture).DifferentKeysAsync(_http, [node.Address]));
        var status = JsonNode.Parse(await _http.GetStringAsync(new Uri(node.Address, "/v1/status")))!;
        Assert.Equal(["n2", "n3"], status["recovery"]!["lostNodes"]!.AsArray().GetValues<string>());
        Assert.Equal(0, await node.StopAsync());
    }

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }
}
