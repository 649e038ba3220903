using System.Globalization;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Growth;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Three servers of this store or of etcd, whose clients run in this process.</summary>
internal sealed class Servers(LoadedStore store, bool hasSlowSyncs) : IDisposable
{
    public const string Etcd = "etcd";

    private const int Nodes = 3;

    public IReadOnlyList<Uri> Addresses => store.Addresses;

    private bool IsEtcd => store is EtcdStore;

    /// <summary>Completes when the servers hold all keys.</summary>
    /// <param name="build">Null for etcd.</param>
    public static async Task<Servers> StartAsync(Build? build, string folder, bool hasSlowSyncs)
    {
        LoadedStore store = build is null
            ? new EtcdStore(LoadOrders.Keys, Nodes, folder) { Launcher = Launcher }
            : new SkvStore(build.Name, LoadOrders.Keys, Nodes, folder, build.Skv, "") { Launcher = Launcher };
        var servers = new Servers(store, hasSlowSyncs);
        try
        {
            await store.StartAsync();
            await (build is null ? store.LoadAsync() : servers.FillAsync(EtcdComparison.RunOursAsync));
            return servers;
        }
        catch
        {
            servers.Dispose();
            throw;
        }

        string[] Launcher(int node) =>
        [
            .. hasSlowSyncs ? SlowSync.Launcher(CountersOf(folder, node)) : [],
            "env", .. (build?.Variables ?? []).Select(variable => $"{variable.Name}={variable.Value}"),
        ];
    }

    /// <summary>A run of gets writes all of its keys first.</summary>
    public Task FillAsync(Func<BenchSettings, Task<BenchResult>> run) => run(SettingsOf(BenchOperation.Get));

    /// <param name="run">Null for plain puts and gets.</param>
    public Contender As(string name, BenchOperation operation, Func<BenchSettings, Task<BenchResult>>? run = null)
    {
        run ??= settings => IsEtcd ? EtcdComparison.RunEtcdAsync(settings) : EtcdComparison.RunOursAsync(settings);
        return new Contender(name, RunAsync, CostsAsync) { IsCompiledAhead = IsEtcd };

        async Task<LoadResult> RunAsync(int clients, TimeSpan time)
        {
            var result = await run(SettingsOf(operation) with { Clients = clients, Time = time, KeysAreThere = true });
            return new LoadResult(result.Requests, result.PerSecond, result.LatencyMs.P99, result.Errors.Values.Sum());
        }
    }

    public async Task<ProcessCosts> CostsAsync()
    {
        // The processes that slow the syncs down are no part of the store.
        var costs = hasSlowSyncs
            ? store.ProcessIds.Select(ProcessCosts.OfChildren).Aggregate((one, other) => one + other)
            : ProcessCosts.Of(store.ProcessIds);
        return IsEtcd ? costs with { Steps = new() { Allocated = await AllocatedByEtcdAsync() } } : costs;
    }

    /// <summary>A single client's puts cannot share a sync, so each must meet one that is held back.</summary>
    public async Task CheckSlowSyncsAsync()
    {
        var before = HeldSyncs().Sum(node => node.Syncs);
        var puts = (await As(store.Name, BenchOperation.Put).RunAsync(1, TimeSpan.FromMilliseconds(500))).Requests;
        var syncs = HeldSyncs().Sum(node => node.Syncs) - before;
        if (puts == 0 || syncs < puts)
        {
            throw new InvalidOperationException($"Only {syncs} syncs were held back for {puts} puts ({store.Name}).");
        }
    }

    public double MeanSyncDelay() =>
        HeldSyncs().Sum(node => node.Held.TotalMilliseconds) / HeldSyncs().Sum(node => node.Syncs);

    public void Dispose() => store.Dispose();

    private static string CountersOf(string folder, int node) => Path.Combine(folder, $"n{node}.syncs");

    private IEnumerable<(long Syncs, TimeSpan Held)> HeldSyncs() =>
        Enumerable.Range(0, Nodes).Select(node => SlowSync.Read(CountersOf(store.Directory, node)));

    private BenchSettings SettingsOf(BenchOperation operation) =>
        new(Addresses, 64, operation, LoadOrders.ValueBytes, LoadOrders.Keys, TimeSpan.FromMilliseconds(100), default);

    private async Task<long> AllocatedByEtcdAsync()
    {
        const string Metric = "go_memstats_alloc_bytes_total ";
        using var http = new HttpClient();
        var pages = await Task.WhenAll(Addresses.Select(node => http.GetStringAsync(new Uri(node, "/metrics"))));
        return (long)pages.SelectMany(page => page.Split('\n'))
            .Where(line => line.StartsWith(Metric, StringComparison.Ordinal))
            .Sum(line => double.Parse(line[Metric.Length..], CultureInfo.InvariantCulture));
    }
}
