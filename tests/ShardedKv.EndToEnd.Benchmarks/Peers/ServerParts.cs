using System.Text;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The parts that measure three stand-alone nodes.</summary>
internal sealed class ServerParts(PeersOptions options, TestFolder folder, Rounds rounds)
{
    private static readonly int[] HttpClients = [1, 64, 256];

    private static readonly (string Name, BenchOperation Operation)[] Operations =
        [("put", BenchOperation.Put), ("get", BenchOperation.Get)];

    public async Task RunAsync()
    {
        using Started<Servers> ours = [], etcd = [];
        await StartAsync(ours, etcd, options.HasAny("http", "transactions", "client"), hasSlowSyncs: false);
        foreach (var (name, operation) in Operations.Where(one => options.HasAny($"http-{one.Name}")))
        {
            await CompareAsync($"HTTP {name}", operation, ours, etcd);
        }

        await options.RunIfAnyAsync(() => CompareListingAsync(ours), "listing");
        await options.RunIfAnyAsync(() => CompareTransactionsAsync(ours, etcd), "transactions");
        await options.RunIfAnyAsync(() => CompareClientAsync(ours, etcd), "client");
    }

    public async Task RunWithSlowSyncsAsync()
    {
        using Started<Servers> ours = [], etcd = [];
        await StartAsync(ours, etcd, needsEtcd: true, hasSlowSyncs: true);
        await ours.ForEachAsync(servers => servers.CheckSlowSyncsAsync());
        await etcd.ForEachAsync(servers => servers.CheckSlowSyncsAsync());
        await CompareAsync(Goal.SlowPut, BenchOperation.Put, ours, etcd);
        rounds.Findings.Add(new Finding(
            "Mean delay that was added to a sync, ms", [.. ours.Select(one => one.Store.MeanSyncDelay())],
            Etcd: etcd.Count > 0 ? etcd[0].Store.MeanSyncDelay() : null));
    }

    private async Task StartAsync(Started<Servers> ours, Started<Servers> etcd, bool needsEtcd, bool hasSlowSyncs)
    {
        await ours.AddEachAsync(options.Builds, StartOneAsync);
        if (options.HasPeers && needsEtcd)
        {
            await etcd.AddAsync(Servers.Etcd, () => StartOneAsync(null));
        }

        Task<Servers> StartOneAsync(Build? build) => Servers.StartAsync(
            build, folder.Sub($"{(hasSlowSyncs ? "slow" : "servers")}-{build?.Name ?? Servers.Etcd}"), hasSlowSyncs);
    }

    private async Task CompareAsync(
        string workload, BenchOperation operation, Started<Servers> ours, Started<Servers> etcd) =>
        await rounds.MeasureAsync(
            options.Clients ?? HttpClients,
            [new Workload(workload, ours.As((name, servers) => servers.As(name, operation)))],
            etcd.As((name, servers) => servers.As(name, operation)));

    private async Task CompareListingAsync(Started<Servers> ours)
    {
        var listings = ours.As((name, servers) => servers.As(name, BenchOperation.Get, ListAsync));
        var gets = ours.As((name, servers) => servers.As(name, BenchOperation.Get));
        var outcomes = await rounds.MeasureAsync(
            [1], [new("HTTP listing of ten keys", listings), new("HTTP get, between listings", gets)], []);
        rounds.Findings.Add(new Finding(
            "The first ten keys of a prefix, in gets",
            [.. gets.Zip(listings, (get, listing) => outcomes[get].RatioTo(outcomes[listing]))], GoalMax: 3));

        static Task<BenchResult> ListAsync(BenchSettings settings) =>
            new BenchRun(settings, (address, _) => new RawBenchConnection(address, new FirstTen(address)), null)
                .RunAsync(CancellationToken.None);
    }

    private async Task CompareTransactionsAsync(Started<Servers> ours, Started<Servers> etcd)
    {
        using var status = new StatusClient(() => "");
        var shards = (await status.GetAsync(ours[0].Store.Addresses[0])).Shards;
        var (one, two) = (KeyPairs.OfOneShard(LoadOrders.Keys), KeyPairs.OfTwoShards(shards, LoadOrders.Keys));
        Workload[] workloads =
        [
            new("Transaction in one shard", await FillAsync(ours, RunOurs(one))),
            new(Goal.TwoShards, await FillAsync(ours, RunOurs(two))),
        ];
        await rounds.MeasureAsync(options.Clients ?? [64], workloads, await FillAsync(etcd, RunEtcdAsync));

        static Func<BenchSettings, Task<BenchResult>> RunOurs(KeyPairs pairs) =>
            settings => TransactionsComparison.RunOursAsync(settings, pairs);

        Task<BenchResult> RunEtcdAsync(BenchSettings settings) => EtcdComparison.RunEtcdAsync(
            settings,
            (connection, address, value) => new EtcdTransactionClient(
                connection, address, one, Encoding.ASCII.GetBytes(TransactionsComparison.Text(value))));

        static async Task<Contender[]> FillAsync(Started<Servers> stores, Func<BenchSettings, Task<BenchResult>> run)
        {
            await stores.ForEachAsync(servers => servers.FillAsync(run));
            return stores.As((name, servers) => servers.As(name, BenchOperation.Get, run));
        }
    }

    private async Task CompareClientAsync(Started<Servers> ours, Started<Servers> etcd)
    {
        var serversOf = ours.ToDictionary();
        using Started<LoadProcess> clients = [];
        await clients.AddEachAsync(options.Builds, build =>
            build.StartAsync(["client", .. serversOf[build.Name].Addresses.Select(address => $"{address}")]));
        foreach (var (verb, operation) in Operations.Where(one => options.HasAny($"client-{one.Name}")))
        {
            var builds = clients.As((name, client) =>
                client.As(name, $"typed-{verb}") with { CostsAsync = serversOf[name].CostsAsync });
            await rounds.MeasureAsync(
                options.Clients ?? [256], [new($"KvClient {verb}, batched", builds)],
                etcd.As((name, servers) => servers.As(name, operation)));
        }
    }

    /// <summary>Its gets list the first ten keys, with their values, of a prefix that all shards have keys of.
    /// </summary>
    private sealed class FirstTen(Uri address) : IRequestForm
    {
        private readonly byte[] _request = HttpRequestText.Of("GET", address, "/v1/kv?prefix=bench-&limit=10", []);

        public ReadOnlyMemory<byte> Put(int key) => throw new NotSupportedException("A listing writes nothing.");

        public ReadOnlyMemory<byte> Get(int key) => _request;

        public bool HasValue(in HttpResponse response) => response.Body.Span.StartsWith("{\"count\":10,"u8);
    }
}
