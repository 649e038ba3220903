using System.Security.Cryptography;
using ShardedKv.TestKit;
using Xunit.Abstractions;

namespace ShardedKv.S3.Tests;

/// <summary>Counts the requests of a node with 64 shards, which has assumed a role.</summary>
public sealed class RequestCountTests(ITestOutputHelper output) : IDisposable
{
    private const int Shards = 64;
    private const int Layers = 6;

    private readonly AwsStandIn _aws = new();

    public void Dispose() => _aws.Dispose();

    [Fact, Trait("Category", "Long")]
    public async Task A_point_without_changes_takes_at_most_twenty_requests_even_if_points_expire()
    {
        await using var cluster = await StartAsync(keepFor: "1s");
        var node = cluster[0].Extension.Operator;
        await WriteAsync(cluster, "large", bytes: 2000);
        await node.BackUpAsync(new BackupOptions { Full = true });
        for (var layer = 1; layer < Layers; layer++)
        {
            await WriteAsync(cluster, "small", bytes: 1);
            await node.BackUpAsync();
        }

        var (points, passes) = (new List<List<(string Operation, string Key)>>(), 0);
        while (passes < 3 && points.Count < 100)
        {
            var before = Manifests();
            points.Add(await CountAsync("a point without changes", () => node.BackUpAsync()));
            passes += before.Except(Manifests()).Any() ? 1 : 0;
        }

        var verification = await CountAsync("a verification", () => node.VerifyBackupAsync());

        Assert.Equal(3, passes);
        Assert.All(points, requests => Assert.InRange(requests.Count, 1, 20));
        Assert.Equal(Shards * Layers, LayerRequests(verification, "Get"));
    }

    [Fact]
    public async Task Empty_shards_take_no_requests_in_a_point_without_changes()
    {
        await using var cluster = await StartAsync(keepFor: "7d");

        var requests = await CountAsync("a point without keys", () => cluster[0].Extension.Operator.BackUpAsync());

        Assert.InRange(requests.Count, 1, 20);
    }

    [Fact, Trait("Category", "Long")]
    public async Task A_changed_shard_takes_two_uploads_and_one_read_for_each_layer_also_with_renewed_credentials()
    {
        await using var cluster = await StartAsync(keepFor: "7d");
        var node = cluster[0].Extension.Operator;
        await WriteAsync(cluster, "large", bytes: 2000);

        var full = await CountAsync("a full point", () => node.BackUpAsync(new BackupOptions { Full = true }));
        await WriteAsync(cluster, "small", bytes: 1);
        _aws.Identities.Pass(TimeSpan.FromHours(2));
        var changed = await CountAsync("a point with changes", () => node.BackUpAsync());
        var restore = await CountAsync("a restore", () => node.RestoreAsync(new RestoreOptions { Overwrite = true }));

        Assert.Equal((2 * Shards, 0), (LayerRequests(full, "Put"), LayerRequests(full, "Get")));
        Assert.Equal((2 * Shards, Shards), (LayerRequests(changed, "Put"), LayerRequests(changed, "Get")));
        Assert.Equal(3 * 2 * Shards, LayerRequests(restore, "Get"));
        Assert.Equal("AssumeRole-2", _aws.Identities.LastKey);
    }

    private static int LayerRequests(List<(string Operation, string Key)> requests, string operation) => requests.Count(
        request => request.Operation == operation && request.Key.StartsWith("shop/data/", StringComparison.Ordinal));

    /// <summary>With so many keys, each shard gets some.</summary>
    private static async Task WriteAsync(KvTestCluster cluster, string prefix, int bytes)
    {
        foreach (var keys in Enumerable.Range(0, 8 * Shards).Chunk(64))
        {
            await Task.WhenAll(keys.Select(key => cluster[0].Store.PutAsync(
                $"{prefix}/{key}", RandomNumberGenerator.GetBytes(bytes))));
        }
    }

    private string[] Manifests() =>
        [.. _aws.Bucket.Keys.Where(key => key.Contains(".after.", StringComparison.Ordinal))];

    /// <summary>The interval is so long that only the first point comes by itself. This waits for that one.</summary>
    private async Task<KvTestCluster> StartAsync(string keepFor)
    {
        SdkEnvironment.Set("AWS_PROFILE", "role");
        var cluster = await KvTestCluster.StartAsync(nodes: 1, options =>
        {
            (options.Shards, options.Groups) = (Shards, 1);
            options.Config = $$"""
                sharded-kv.backup {
                  target = "{{_aws.Target}}"
                  interval = 36500d
                  keep-for = {{keepFor}}
                  reread-every = off
                }
                """;
        });
        await cluster[0].Extension.Operator.BackUpAsync();
        return cluster;
    }

    private async Task<List<(string Operation, string Key)>> CountAsync(string name, Func<Task> work)
    {
        _aws.Bucket.Requests.Clear();
        await work();

        // The signs of life go by the time, whatever work is done meanwhile.
        var requests = _aws.Bucket.Requests
            .Where(request => !request.Key.StartsWith("shop/alive/", StringComparison.Ordinal)).ToList();
        var counts = requests.CountBy(request => request.Operation).Select(count => $"{count.Value} {count.Key}");
        output.WriteLine($"{name}: {requests.Count} requests ({string.Join(", ", counts)})");
        return requests;
    }
}
