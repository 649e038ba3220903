using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;

namespace ShardedKv.Compatibility.Tests;

/// <summary>A cluster that an earlier version has founded to restore a backup goes on where it stood.</summary>
[Trait("Category", "Long")]
public sealed class StoredOriginTests : IDisposable
{
    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Origins");
    private static readonly string Backup = Path.Combine(AppContext.BaseDirectory, "Recoveries", "796674c");

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };

    public static TheoryData<string> Archived => new(Directory.GetFiles(Root, "*.tar.gz", SearchOption.AllDirectories)
        .Select(file => Path.GetRelativePath(Root, file)).Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(Archived))]
    public async Task It_has_the_backups_keys_and_its_own_points_replace_the_old_ones(string archive)
    {
        var (target, key, ports) = (_folder.Sub("points"), Path.Combine(Backup, "backup.key"), FreePorts.Blocks(1));
        await Archives.UnpackAsync(Path.Combine(Backup, "points", "data.tar.gz"), target);
        await Archives.UnpackAsync(Path.Combine(Root, archive), _folder.Sub("data"));

        await using var node = RunningNode.Start(
            new Release("796674c").Settings("three-nodes/n1.conf"),
            ports.Http,
            new Dictionary<string, string> { ["SKV_DATA"] = _folder.Sub("data") },
            $"sharded-kv.http.port={ports.Http}",
            $"akka.remote.dot-netty.tcp.port={ports.Remote}",
            $"sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:{ports.Remote}\"]",
            $"sharded-kv.backup={{target=\"{target}\",encryption-key-file=\"{key}\",restore-on-start=on,interval=1s}}");
        await node.ReadyAsync(_http);
        if (archive.Contains("held", StringComparison.Ordinal))
        {
            var abandoned = await SkvProcess.RunAsync("restore", "--abandon", "--address", $"{node.Address}");
            Assert.Contains("part of the backup 20270131T020000123Z-7f3a", abandoned.Output, StringComparison.Ordinal);
        }

        Differences.AreNone(
            await new RecordedCluster(Path.Combine(Backup, "points")).DifferentKeysAsync(_http, [node.Address]));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        while (Directory.GetDirectories(Path.Combine(target, "points"))
            .Count(cluster => Directory.GetFiles(cluster, "*.after.*Z-????").Length > 0) < 2)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), patience.Token);
        }

        // The points of two unrelated clusters would need a choice.
        var check = await SkvProcess.RunAsync("restore", "--check", "--from", target, "--encryption-key-file", key);
        Assert.True(check.Code == 0, check.Error + check.Output);
    }

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }
}
