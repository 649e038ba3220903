using System.Globalization;
using System.Text;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Growth;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The store beside etcd, Kahuna and PostgreSQL. Only the stores that are being compared run at a time.
/// </summary>
internal sealed class PeersComparison(PeersOptions options, TestFolder folder, TextWriter output, TextWriter progress)
{
    private static readonly int[] HttpClients = [1, 64, 256];

    private readonly Rounds _rounds = new(options, progress);

    public async Task RunAsync()
    {
        await RunPartsAsync(CompareServersAsync, "http", "transactions", "client");
        await RunPartsAsync(CompareOneNodeAsync, "embedded");
        await RunPartsAsync(CompareThreeNodesAsync, "cluster", "persist");
        await output.WriteLineAsync(string.Join('\n', PeersTable.Of(_rounds.Rows)));
        if (options.Chart is { } chart)
        {
            await File.WriteAllTextAsync(chart, $"{PeersChart.Of(_rounds.Rows)}\n");
        }

        await RunPartsAsync(() => StartAndIdle.MeasureStartAsync(folder, output), "start");
        await RunPartsAsync(() => StartAndIdle.MeasureIdleAsync(folder, output), "idle");
    }

    private static Contender ContenderOf(
        string name, IReadOnlyList<Uri> addresses, BenchOperation operation,
        Func<BenchSettings, Task<BenchResult>> run, Func<Task<ProcessCosts>> costs) => new(
        name,
        async (clients, time) =>
        {
            var result = await run(SettingsOf(addresses, operation) with { Clients = clients, Time = time, KeysAreThere = true });
            return new LoadResult(result.Requests, result.PerSecond, result.LatencyMs.P99, result.Errors.Values.Sum());
        },
        costs);

    /// <summary>A run of gets with these settings writes all keys first.</summary>
    private static BenchSettings SettingsOf(IReadOnlyList<Uri> addresses, BenchOperation operation) =>
        new(addresses, 64, operation, LoadOrders.ValueBytes, LoadOrders.Keys, TimeSpan.FromMilliseconds(100), default);

    private static Contender Etcd(EtcdStore etcd, BenchOperation operation, Func<BenchSettings, Task<BenchResult>> run) =>
        ContenderOf("etcd", etcd.Addresses, operation, run, async () =>
        {
            const string Metric = "go_memstats_alloc_bytes_total ";
            using var http = new HttpClient();
            var pages = await Task.WhenAll(etcd.Addresses.Select(node => http.GetStringAsync(new Uri(node, "/metrics"))));
            var allocated = pages.SelectMany(page => page.Split('\n'))
                .Where(line => line.StartsWith(Metric, StringComparison.Ordinal))
                .Sum(line => double.Parse(line[Metric.Length..], CultureInfo.InvariantCulture));
            return ProcessCosts.Of(etcd.ProcessIds) with { Allocated = (long)allocated };
        });

    private Task RunPartsAsync(Func<Task> run, params string[] parts) =>
        parts.Any(options.Parts.Contains) ? run() : Task.CompletedTask;

    private async Task<EtcdStore> StartEtcdAsync(string name)
    {
        var etcd = new EtcdStore(LoadOrders.Keys, 3, folder.Sub(name));
        try
        {
            await etcd.StartAsync();
            await etcd.LoadAsync();
            return etcd;
        }
        catch
        {
            etcd.Dispose();
            throw;
        }
    }

    private async Task CompareServersAsync()
    {
        // As deploy/skv@.service runs a node.
        var variables = new Dictionary<string, string>(LoadProcess.Variables) { ["DOTNET_GCgen0size"] = "0x2000000" };
        await using var cluster = await RunningCluster.StartAsync(folder.Sub("nodes"), FreePorts.Blocks(3), variables);
        using var etcd = await StartEtcdAsync("etcd");
        await EtcdComparison.RunOursAsync(SettingsOf(cluster.Addresses, BenchOperation.Get));
        foreach (var (workload, operation) in new[] { ("Put", BenchOperation.Put), ("Get", BenchOperation.Get) })
        {
            var peer = Etcd(etcd, operation, EtcdComparison.RunEtcdAsync);
            var ours = ContenderOf("HTTP", cluster.Addresses, operation, EtcdComparison.RunOursAsync, CostsAsync);
            await RunPartsAsync(() => _rounds.MeasureAsync($"{workload} at three servers", HttpClients, ours, peer), "http");
        }

        await RunPartsAsync(() => CompareTransactionsAsync(cluster, etcd, CostsAsync), "transactions");
        await RunPartsAsync(() => CompareClientAsync(cluster, etcd, CostsAsync), "client");

        Task<ProcessCosts> CostsAsync() => Task.FromResult(ProcessCosts.Of(cluster.ProcessId));
    }

    private async Task CompareTransactionsAsync(RunningCluster cluster, EtcdStore etcd, Func<Task<ProcessCosts>> costs)
    {
        var shards = (await cluster.StatusAsync(cluster.Addresses[0])).Shards;
        var (one, two) = (KeyPairs.OfOneShard(LoadOrders.Keys), KeyPairs.OfTwoShards(shards, LoadOrders.Keys));
        await RunEtcdAsync(SettingsOf(etcd.Addresses, BenchOperation.Get));
        await _rounds.MeasureAsync(
            "Transaction", [64], await OursAsync("one shard", one), await OursAsync("two shards", two),
            Etcd(etcd, BenchOperation.Get, RunEtcdAsync));

        Task<BenchResult> RunEtcdAsync(BenchSettings settings) => EtcdComparison.RunEtcdAsync(
            settings,
            (connection, address, value) =>
                new EtcdTransactionClient(connection, address, one, Encoding.ASCII.GetBytes(TransactionsComparison.Text(value))));

        async Task<Contender> OursAsync(string name, KeyPairs pairs)
        {
            await TransactionsComparison.RunOursAsync(SettingsOf(cluster.Addresses, BenchOperation.Get), pairs);
            return ContenderOf(
                name, cluster.Addresses, BenchOperation.Get,
                settings => TransactionsComparison.RunOursAsync(settings, pairs), costs);
        }
    }

    private async Task CompareClientAsync(RunningCluster cluster, EtcdStore etcd, Func<Task<ProcessCosts>> costs)
    {
        using var client = await StartAsync(["client", .. cluster.Addresses.Select(address => address.ToString())]);
        var workloads = new[] { ("Put", "put", BenchOperation.Put), ("Get", "get", BenchOperation.Get) };
        foreach (var (workload, name, operation) in workloads)
        {
            await _rounds.MeasureAsync(
                $"{workload} from one process", [256], client.As("KvClient", name) with { CostsAsync = costs },
                Etcd(etcd, operation, EtcdComparison.RunEtcdAsync));
        }
    }

    private async Task CompareOneNodeAsync()
    {
        using var ours = await StartAsync(["one-node", folder.Sub("one-node")]);
        using var kahuna = await LoadProcess.StartAsync(options.Kahuna!, [folder.Sub("kahuna")]);
        await ours.FillAsync();
        await kahuna.FillAsync();
        foreach (var (workload, operation) in new[] { ("Put", "put"), ("Get", "get") })
        {
            await _rounds.MeasureAsync(
                $"{workload} at one embedded node", [256],
                ours.As("IKvStore", operation), ours.As("Ask", $"ask-{operation}"), kahuna.As("Kahuna", operation));
        }
    }

    private async Task CompareThreeNodesAsync()
    {
        using var ours = await StartAsync(["three-nodes", folder.Sub("three-nodes"), ""]);
        await RunPartsAsync(CompareWithEtcdAsync, "cluster");
        await RunPartsAsync(CompareWithPostgresAsync, "persist");

        async Task CompareWithEtcdAsync()
        {
            using var etcd = await StartEtcdAsync("etcd-beside-embedded");
            await _rounds.MeasureAsync(
                "Put at three embedded nodes", [256],
                ours.As("IKvStore", "put"), Etcd(etcd, BenchOperation.Put, EtcdComparison.RunEtcdAsync));
        }

        async Task CompareWithPostgresAsync()
        {
            using var postgres = await StartAsync(["postgresql"]);
            await _rounds.MeasureAsync(
                "Persist", [1, 100, 400], ours.As("three nodes", "persist"), postgres.As("PostgreSQL", "persist"));
        }
    }

    private static Task<LoadProcess> StartAsync(string[] arguments) =>
        LoadProcess.StartAsync(Environment.ProcessPath!, [EmbeddedLoad.Command, .. arguments]);
}
