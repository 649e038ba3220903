using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A cluster of real processes runs its own backups.</summary>
public sealed class ScheduledBackupTests : IDisposable
{
    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task Encrypted_points_in_S3_go_on_after_faults_and_restore_a_time_or_a_prefix()
    {
        Skip.IfNot(S3Server.IsInstalled, S3Server.Missing);
        await using var s3 = await S3Server.StartAsync(_folder.Sub("s3"));
        var keyFile = _folder.Sub("key");
        await File.WriteAllTextAsync(keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        string[] source = ["--from", s3.Target, "--encryption-key-file", keyFile];
        await using var nodes = await StartAsync(
            3, $"target = \"{s3.Target}\", encryption-key-file = \"{keyFile}\", interval = 2s");
        using var client = new KvClient(new KvClientOptions(nodes.Addresses) { Timeout = TimeSpan.FromSeconds(30) });

        // Each of the two shards gets more than one part of an upload.
        var large = RandomNumberGenerator.GetBytes(24 << 20);
        Assert.IsType<Done>(await client.Store.PutObjectAsync(Key.FromText("a/large"), new MemoryStream(large)));
        var first = await PutAsync(client, "a/1", "first");
        await PutAsync(client, "b/1", "first");
        await NextPointAsync(source, nodes);
        var early = DateTimeOffset.UtcNow;

        Signals.Send(s3.ProcessId, Signals.Stop);
        await Task.Delay(TimeSpan.FromSeconds(3));
        await PutAsync(client, "b/1", "while the target hangs");
        Assert.IsType<RangeDeleted>(await client.Store.AskAsync(new DeleteRange(KeyRange.Prefix(Key.FromText("a/")))));
        Signals.Send(s3.ProcessId, Signals.Continue);
        await nodes.All.Last(node => node.Output.Contains("Backed up", StringComparison.Ordinal)).KillAsync();
        await PutAsync(client, "c/1", "after the kill");
        var last = await NextPointAsync(source, nodes);
        Assert.InRange(last.GetProperty("newBytes").GetInt64(), 0, 10_000);

        await SkvAsync(["restore", .. source, "--at", $"{early:o}", "--prefix", "a/", "--overwrite", "--address",
            string.Join(',', nodes.Addresses)]);
        Assert.Equal(("first", first), await GetAsync(client, "a/1"));
        Assert.Equal("while the target hangs", (await GetAsync(client, "b/1")).Value);

        await using var target = await RunningCluster.StartAsync(
            _folder.Sub("target"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "3");
        await SkvAsync(
            ["restore", .. source, "--at", $"{early:o}", "--prefix", "a/", "--address", $"{target.Addresses[0]}"]);
        using var restored = new KvClient(new KvClientOptions(target.Addresses));
        using var http = new HttpClient();
        Assert.Equal(
            SHA256.HashData(large),
            SHA256.HashData(await http.GetByteArrayAsync(new Uri(target.Addresses[0], "/v1/kv/a%2Flarge"))));
        Assert.IsType<NotFound>(await restored.Store.AskAsync(new Get(Key.FromText("b/1"))));
        await SkvAsync(["restore", .. source, "--overwrite", "--address", $"{target.Addresses[0]}"]);
        Assert.Equal("after the kill", (await GetAsync(restored, "c/1")).Value);
        Assert.Equal(3, (await RunAsync("restore", "--check", "--from", s3.Target)).Code);
    }

    [Fact]
    public async Task A_directory_that_fails_is_reported_and_used_again_and_old_points_are_deleted()
    {
        var directory = _folder.Sub("backups");
        await File.WriteAllTextAsync(directory, "A file is in the way.");
        await using var nodes = await StartAsync(1, $"target = \"{directory}\", interval = 1s, keep-for = 2s");
        using var client = new KvClient(new KvClientOptions(nodes.Addresses));
        await Eventually.HoldsAsync(
            "the failure is logged",
            () => Task.FromResult(nodes[0].Output.Contains($"{directory} cannot be used", StringComparison.Ordinal)),
            () => nodes[0].Output);
        await PutAsync(client, "key", "value");
        string[] address = ["--address", $"{nodes.Addresses[0]}"];
        await Eventually.HoldsAsync(
            "skv health warns",
            async () => (await RunAsync(["health", .. address])) is (0, var report, _)
                && report.Contains($"warning: backups are failing: {directory}", StringComparison.Ordinal),
            () => nodes[0].Output);

        File.Delete(directory);
        var first = (await NextPointAsync(["--from", directory], nodes)).GetProperty("id").GetString()!;
        await Eventually.HoldsAsync(
            "the first point expires",
            async () => !(await RunAsync("backups", "--from", directory))
                .Output.Contains(first, StringComparison.Ordinal),
            () => nodes[0].Output);

        Assert.StartsWith("1 keys", await SkvAsync(["backups", "take", "--full", .. address]), StringComparison.Ordinal);
        Assert.Equal(2, (await RunAsync(["backups", "--from", directory, "take", .. address])).Code);
        Assert.Contains("--from", (await RunAsync("backups")).Error, StringComparison.Ordinal);
        await nodes.StopAsync();
        await SkvAsync(["backups", "delete", "--from", directory, "--before", "9000-01-01T00:00", "--force"]);
        Assert.Single((await SkvAsync(["backups", "--json", "--from", directory])).Trim().Split('\n'));
        Assert.Contains(
            "1 keys in 2 shards", await SkvAsync(["restore", "--check", "--from", directory]),
            StringComparison.Ordinal);
    }

    private static async Task<Revision> PutAsync(KvClient client, string key, string value) => Assert.IsType<Done>(
        await client.Store.AskAsync(new Put(Key.FromText(key), Encoding.UTF8.GetBytes(value)))).Revision;

    private static async Task<(string Value, Revision Revision)> GetAsync(KvClient client, string key)
    {
        var found = Assert.IsType<Found>(await client.Store.AskAsync(new Get(Key.FromText(key))));
        return (Encoding.UTF8.GetString(found.Value.Span), found.Revision);
    }

    /// <summary>Waits for a point whose cut began after this call. A point's time is read after its cut, so that is
    /// the second one with a later time.</summary>
    private static async Task<JsonElement> NextPointAsync(string[] source, TestNodes nodes)
    {
        var since = DateTimeOffset.UtcNow;
        JsonElement[] later = [];
        await Eventually.HoldsAsync(
            "there are two more restore points",
            async () =>
            {
                await Task.Delay(TimeSpan.FromSeconds(1));
                var lines = (await RunAsync(["backups", "--json", .. source])).Output;
                later =
                [
                    .. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                        .Select(line => JsonSerializer.Deserialize<JsonElement>(line))
                        .Where(point => point.GetProperty("time").GetDateTimeOffset() > since),
                ];
                return later.Length >= 2;
            },
            () => string.Join('\n', nodes.All.Select(node => node.Output)));
        return later[^1];
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        SkvProcess.RunAsync(S3Server.Credentials, arguments);

    private static async Task<string> SkvAsync(string[] arguments)
    {
        var (code, printed, errors) = await RunAsync(arguments);
        Assert.True(code == 0, printed + errors);
        return printed;
    }

    private Task<TestNodes> StartAsync(int count, string backup) => TestNodes.StartAsync(
        _folder.Sub("source"),
        count,
        $"sharded-kv {{ groups = 2, shards = 2, backup {{ write-hold-max = 1s, {backup} }} }}",
        prepare: node => S3Server.Credentials.ToList().ForEach(pair => node.Environment[pair.Key] = pair.Value));
}
