using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Actors.Regions;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.MixedWorkload.Clients;
using ShardedKv.Node.Hosting;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>The ways into the cluster: a client node in this process, an HTTP client for each node, and skv.</summary>
internal sealed class ApiClients : IAsyncDisposable
{
    private static readonly TimeSpan StartMax = TimeSpan.FromMinutes(1);

    private readonly ActorSystem _system;
    private readonly ShardedKvClientNode _node;
    private readonly Uri[][] _addresses;
    private readonly KvClient[] _http;
    private readonly Tally _tally;

    private ApiClients(BankNode[] nodes, Tally tally)
    {
        _tally = tally;
        _system = ActorSystem.Create(NodeHost.SystemName, $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              actor.provider = remote
              remote.dot-netty.tcp { hostname = "{{TestNetwork.HostAddress}}", port = 0 }
            }
            """);
        string[] seeds = [.. nodes.Select(node => $"{node}@{node.Address.Host}:{NetworkNode.RemotePort}")];
        _node = ShardedKvClientNode.Get(_system, new ShardedKvClientOptions { Nodes = seeds });

        // Each list begins at another node.
        Uri[] all = [.. nodes.Select(node => node.Address)];
        _addresses = [.. all.Select(Uri[] (_, first) => [.. all[first..], .. all[..first]])];
        _http = [.. _addresses.Select(addresses => new KvClient(new KvClientOptions(addresses)))];
    }

    /// <summary>Waits until the client node knows the shards.</summary>
    public static async Task<ApiClients> StartAsync(BankNode[] nodes, Tally tally, CancellationToken stop)
    {
        var clients = new ApiClients(nodes, tally);
        using var patience = new CancellationTokenSource(StartMax);
        while (clients._node.Placement.Shards.IsEmpty)
        {
            if (!await Pauses.PassAsync(50, patience.Token) || stop.IsCancellationRequested)
            {
                await clients.DisposeAsync();
                stop.ThrowIfCancellationRequested();
                throw new TimeoutException($"The client node did not find the cluster within {StartMax}.");
            }
        }

        return clients;
    }

    public ShardId ShardOf(Key key) => _node.Placement.Find(key)!.Shard;

    /// <param name="turn">Decides the nodes that are asked first, and the observer's API.</param>
    public (CountedClient[] Members, IWorkloadClient Observer) OfRound(int turn, bool withCommandLine)
    {
        CountedClient[] members =
        [
            new(Api.Embedded, new StoreClient(_node.Store), _tally),
            new(Api.Embedded, new StoreClient(new AskedRegion(_node.Region)), _tally),
            new(Api.Http, new StoreClient(Http(turn).Store), _tally),
            new(Api.Http, new WholeValueClient(Http(turn + 1)), _tally),
        ];
        var observer = new StoreClient(turn % 2 == 0 ? _node.Store : Http(turn + 2).Store);
        if (!withCommandLine)
        {
            return (members, observer);
        }

        var commandLine = new CommandLineClient(_addresses[(turn + 3) % _addresses.Length]);
        var besides = new CountedClient(Api.Http, new StoreClient(Http(turn + 3).Store), _tally);
        var otherwise = ((Func<KvRequest, bool>)CommandLineClient.Takes, besides);
        return ([.. members, new(Api.CommandLine, commandLine, _tally) { Otherwise = otherwise }], observer);
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(_http, client => client.Dispose());
        await _system.Terminate();
    }

    private KvClient Http(int turn) => _http[turn % _http.Length];

    /// <summary>Asks the region actor, as an application's actors do.</summary>
    private sealed class AskedRegion(IActorRef region) : IKvStore
    {
        /// <summary>A request that the region leaves unanswered for this long after its deadline fails the
        /// round.</summary>
        private static readonly TimeSpan Slack = TimeSpan.FromSeconds(30);

        private static readonly TimeSpan DefaultDeadline = TimeSpan.FromSeconds(10);

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            var asked = new RegionRequest(request, deadline ?? DefaultDeadline);
            return region.Ask<KvReply>(asked, asked.Deadline + Slack, cancellation);
        }
    }

    /// <summary>Sends a large value as the body of one PUT, so that the node cuts it into parts.</summary>
    private sealed class WholeValueClient(KvClient client) : IWorkloadClient
    {
        public Task<KvReply> SendAsync(KvRequest request, TimeSpan deadline) =>
            client.Store.AskAsync(request, deadline);
    }
}
