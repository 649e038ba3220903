using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests.Typed;

/// <summary>One real node, each way to reach it, and the test double.</summary>
public sealed class EveryStore : IAsyncLifetime, IDisposable
{
    private readonly TestFolder _folder = new();
    private ActorSystem _node = null!;
    private ActorSystem _clientNode = null!;
    private StoreInProcess _listener = null!;
    private KvClient _client = null!;

    public IKvStore Embedded => ShardedKvExtension.Get(_node).Store;

    public IKvStore ClientNode => ShardedKvClientNode.Get(_clientNode).Store;

    public IKvStore Http => _client;

    public IKvStore TestDouble { get; } = new KvTestRegion();

    public async Task InitializeAsync()
    {
        var port = FreePorts.Blocks(1).Remote;
        _node = ActorSystem.Create("typed", Settings(port) + $$"""
            sharded-kv { groups = 2, shards = 8 }
            sharded-kv.node { name = n1, data-directory = "{{_folder.Sub("n1").Replace('\\', '/')}}" }
            """);
        _clientNode = ActorSystem.Create("typed", Settings(0));
        _listener = await StoreInProcess.StartAsync(shards: 8);
        _listener.Region = Embedded;
        _client = new KvClient(new KvClientOptions([_listener.Address]));
        await ClientNode.WithTimeout(TimeSpan.FromMinutes(1)).CountAsync("");

        string Settings(int own) => $$"""
            akka { loglevel = ERROR, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{own}} }
            sharded-kv.bootstrap.nodes = ["n1@127.0.0.1:{{port}}"]

            """;
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _listener.DisposeAsync();
        await CoordinatedShutdown.Get(_clientNode).Run(CoordinatedShutdown.ClrExitReason.Instance);
        await CoordinatedShutdown.Get(_node).Run(CoordinatedShutdown.ClrExitReason.Instance);
    }

    public void Dispose() => _folder.Dispose();
}

[CollectionDefinition(nameof(EveryStore))]
public sealed class EveryStoreDefinition : ICollectionFixture<EveryStore>;

[Collection(nameof(EveryStore))]
public sealed class EmbeddedConformanceTests(EveryStore stores) : StoreConformance(stores.Embedded);

[Collection(nameof(EveryStore))]
public sealed class ClientNodeConformanceTests(EveryStore stores) : StoreConformance(stores.ClientNode);

[Collection(nameof(EveryStore))]
public sealed class HttpConformanceTests(EveryStore stores) : StoreConformance(stores.Http);

[Collection(nameof(EveryStore))]
public sealed class TestDoubleConformanceTests(EveryStore stores) : StoreConformance(stores.TestDouble);
