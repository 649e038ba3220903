using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Links;
using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>The node that a backup asks cannot reach all other nodes.</summary>
[Trait("Category", "Long")]
[Collection(Skv.RealNodes)]
public sealed class BrokenLinkBackupTests : IDisposable
{
    private const int Keys = 16;

    private const string Settings = """
        akka.loglevel = OFF
        sharded-kv { replication-factor = 1, replace-after = off, backup.write-hold-max = 1s, peer.silence-max = 10s }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly BackupFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>No node announces an HTTP address, so the shards can come only through the relay.</summary>
    [Fact]
    public async Task One_address_is_enough_while_its_link_to_the_node_of_a_shard_is_broken()
    {
        var network = new LinkNetwork();
        await using var nodes = await KvTestCluster.StartAsync(3, options =>
        {
            (options.Groups, options.Shards, options.Patience) = (2, 4, Patience);
            options.Config = ConfigurationFactory.ParseString(Settings);
            options.CreateSystem = start => Task.FromResult(ActorSystem.Create(
                start.SystemName, (start with { Links = network.NodeSetup($"n{start.Index + 1}:1") }).Setup));
        });
        var hosts = new HashSet<KvTestNode>();
        foreach (var key in Enumerable.Range(0, Keys).Select(number => Key.FromText($"key-{number}")))
        {
            Assert.IsType<Done>(await nodes[0].Store.AskAsync(new Put(key, new byte[100_000]), Patience));
            hosts.Add(await nodes.LeaderOfAsync(key));
        }

        Assert.Equal(2, hosts.Count);
        await using var door = await NodeListener.StartAsync(hosts.First().Extension);
        using var withCut = new ClusterClient(new([door.Address]), Patience);
        using var withoutCut = new ClusterClient(new([door.Address]), Patience) { IsShardByShard = true };

        network.Cut($"{hosts.First().Name}:1", $"{hosts.Last().Name}:1");
        var shardByShard = await _folder.BackUpAsync(withoutCut, "a");
        var consistent = await _folder.BackUpAsync(withCut, "b");

        Assert.Equal((Keys, false), (shardByShard.Keys, shardByShard.Consistent));
        Assert.Equal((Keys, true), (consistent.Keys, consistent.Consistent));
    }

    [Fact]
    public async Task The_request_for_a_cut_leaves_a_node_that_is_not_ready_for_one_that_is()
    {
        using var nodes = new FirstNodeIsCutOff();
        using var cluster = new ClusterClient(
            new([new Uri("http://127.0.0.1:1"), new Uri("http://127.0.0.1:2")]) { Handler = nodes }, Patience);

        var cut = await cluster.TakeCutAsync(default);

        Assert.Equal("7", cut![0]);
        Assert.Equal(
            ["1 /v1/cuts", "1 /healthz/live", "1 /healthz/ready", "2 /healthz/ready", "2 /v1/cuts"], nodes.Asked);
    }

    /// <summary>Answers for two nodes without a connection. The one at port 1 holds a request for a cut.</summary>
    private sealed class FirstNodeIsCutOff : HttpMessageHandler
    {
        public ConcurrentQueue<string> Asked { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var asked = $"{request.RequestUri!.Port} {request.RequestUri.AbsolutePath}";
            Asked.Enqueue(asked);
            if (asked == "1 /v1/cuts")
            {
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }

            return new(asked == "1 /healthz/ready" ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK)
            {
                Content = JsonContent.Create(new { shards = new[] { new { shard = 0, cut = "7" } } }),
            };
        }
    }
}
