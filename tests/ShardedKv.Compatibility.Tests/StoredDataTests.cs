using System.Net;
using Npgsql;
using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;

namespace ShardedKv.Compatibility.Tests;

/// <summary>What a release has stored opens whole: keys, answers to writes that are sent again, shard maps. The nodes run on other ports than then.</summary>
[Trait("Category", "Long")]
public sealed class StoredDataTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };

    [Theory, MemberData(nameof(Release.All), MemberType = typeof(Release))]
    public async Task Three_nodes_with_segmented_logs_open_whole_though_one_was_killed(string commit)
    {
        var release = new Release(commit);
        await release.UnpackAsync("segmented-log/data", _folder.Path);
        var ports = FreePorts.Blocks(3);
        var first = string.Join(',', Enumerable.Range(0, 3).Select(at => $"\"n{at + 1}@127.0.0.1:{ports.Remote + at}\""));
        RunningNode[] nodes =
        [
            .. Enumerable.Range(0, 3).Select(at => RunningNode.Start(
                release.Settings($"three-nodes/n{at + 1}.conf"),
                ports.Http + at,
                new Dictionary<string, string> { ["SKV_DATA"] = _folder.Path },
                $"sharded-kv.http.port={ports.Http + at}",
                $"akka.remote.dot-netty.tcp.port={ports.Remote + at}",
                $"sharded-kv.bootstrap.nodes=[{first}]")),
        ];
        try
        {
            await Task.WhenAll(nodes.Select(node => node.ReadyAsync(_http)));

            await KnowsAllAsync(release.Cluster("segmented-log"), [.. nodes.Select(node => node.Address)]);

            var codes = await Task.WhenAll(nodes.Select(node => node.StopAsync()));
            Assert.Equal([0, 0, 0], codes);
            await HaveEqualHashesAsync(_folder.Path);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    [Theory, MemberData(nameof(Release.All), MemberType = typeof(Release))]
    public async Task The_directory_of_a_local_cluster_with_a_journal_in_SQLite_opens_whole_though_it_was_killed(string commit)
    {
        var release = new Release(commit);
        await release.UnpackAsync("sqlite/data", _folder.Sub("skv-data"));

        await using var cluster = await RunningCluster.StartAsync(_folder.Sub("skv-data"), FreePorts.Blocks(1), "--set", "sharded-kv.journal.kind=sqlite");

        await KnowsAllAsync(release.Cluster("sqlite"), cluster.Addresses);
        Assert.Equal(0, await cluster.StopAsync());
    }

    [SkippableTheory, MemberData(nameof(Release.All), MemberType = typeof(Release))]
    public async Task A_node_with_its_journal_in_PostgreSQL_opens_whole(string commit)
    {
        var server = await PostgresServer.Instance;
        Skip.If(server is null, "PostgreSQL is needed (initdb and postgres; Debian's package postgresql)");
        var release = new Release(commit);
        await release.UnpackAsync("postgresql/data", _folder.Sub("n1"));
        await ExecuteAsync(server!, "postgres", $"CREATE DATABASE journal_{commit}");
        await ExecuteAsync(server!, $"journal_{commit}", await release.TextAsync("postgresql/journal.sql"));
        var ports = FreePorts.Blocks(1);

        await using var node = RunningNode.Start(
            release.Settings("postgresql.conf"),
            ports.Http,
            new Dictionary<string, string> { ["SKV_DATA"] = _folder.Sub("n1"), ["JOURNAL"] = server!.ConnectionString($"journal_{commit}") },
            $"sharded-kv.http.port={ports.Http}",
            $"akka.remote.dot-netty.tcp.port={ports.Remote}",
            $"sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:{ports.Remote}\"]");
        await node.ReadyAsync(_http);

        await KnowsAllAsync(release.Cluster("postgresql"), [node.Address]);
        Assert.Equal(0, await node.StopAsync());
    }

    [Theory, MemberData(nameof(Release.All), MemberType = typeof(Release))]
    public async Task A_backup_of_a_release_restores_with_its_revisions_into_a_cluster_of_other_shards(string commit)
    {
        var release = new Release(commit);
        await release.UnpackAsync("segmented-log/backup", _folder.Sub("backup"));
        await using var cluster = await RunningCluster.StartAsync(
            _folder.Sub("data"), FreePorts.Blocks(3), "--nodes", "3", "--shards", "5", "--groups", "2");

        var restored = await SkvProcess.RunAsync("restore", "--from", _folder.Sub("backup"), "--address", cluster.Addresses[0].ToString());

        Assert.True(restored.Code == 0, restored.Error + restored.Output);
        Differences.AreNone(await release.Cluster("segmented-log").DifferentKeysAsync(_http, cluster.Addresses));
        Assert.Equal(0, await cluster.StopAsync());
        await HaveEqualHashesAsync(cluster.Directory, "data");
    }

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }

    private async Task KnowsAllAsync(RecordedCluster recorded, IReadOnlyList<Uri> nodes)
    {
        Differences.AreNone(await recorded.DifferentKeysAsync(_http, nodes));
        Differences.AreNone(await recorded.DifferentConfigurationsAsync(_http, nodes[0]));
        Assert.Equal(HttpStatusCode.OK, await recorded.ReadInSessionAsync(_http, nodes[^1]));
        Differences.AreNone(await recorded.DifferentRepeatsAsync(_http, nodes));
        Differences.AreNone(await recorded.DifferentKeysAsync(_http, nodes));
        await TakesNewRequestsAsync(nodes[0]);
    }

    /// <summary>The cluster's feature level rises to what its nodes know now: they take requests that the release did not have.</summary>
    private async Task TakesNewRequestsAsync(Uri node)
    {
        var key = new Uri(node, "/v1/kv/written-by-this-version");
        using var value = new StringContent("v");
        using var written = await _http.PutAsync(key, value);
        Assert.True(written.IsSuccessStatusCode, $"{written.StatusCode}");
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        using var time = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
        {
            using var request = new HttpRequestMessage(HttpMethod.Delete, key);
            request.Headers.IfMatch.Add(written.Headers.ETag!);
            using var answer = await _http.SendAsync(request, time.Token);
            if (answer.IsSuccessStatusCode)
            {
                return;
            }

            Assert.Contains("feature level", await answer.Content.ReadAsStringAsync(time.Token), StringComparison.Ordinal);
            await timer.WaitForNextTickAsync(time.Token);
        }
    }

    private static Task HaveEqualHashesAsync(string cluster, string dataFolder = "") =>
        StoppedReplica.HaveEqualHashesAsync(
            [.. Enumerable.Range(1, 3).Select(node => Path.Combine(cluster, $"n{node}", dataFolder))]);

    private static async Task ExecuteAsync(PostgresServer server, string database, string text)
    {
        await using var connection = new NpgsqlConnection(server.ConnectionString(database) + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        await command.ExecuteNonQueryAsync();
    }
}
