using System.Globalization;
using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>The same clients in the same process ask this store by HTTP and etcd by gRPC, in turn.</summary>
internal static class EtcdComparison
{
    private const int ValueBytes = 256;
    private const int Keys = 10_000;
    private const int WarmupClients = 64;

    private static readonly BenchOperation[] Operations = [BenchOperation.Put, BenchOperation.Get];

    public static async Task RunAsync(EtcdOptions options, TextWriter output, TextWriter progress)
    {
        Store[] stores = [new("etcd", options.Etcd, RunEtcdAsync), new("skv", options.Ours, RunOursAsync)];
        foreach (var store in stores)
        {
            // The first run that gets puts all keys there.
            await store.Run(Settings(store, WarmupClients, BenchOperation.Get, TimeSpan.FromSeconds(1)) with { KeysAreThere = false });
            foreach (var operation in Operations)
            {
                var rates = await SteadyState.ReachAsync(Settings(store, WarmupClients, operation, default), store.Run, options.WarmupMax);
                var end = SteadyState.IsSteady(rates) ? "" : " (not steady)";
                await progress.WriteLineAsync($"{store.Name} warming up, {operation}/s in each 3 s: {string.Join(' ', rates.Select(rate => $"{rate:0}"))}{end}");
            }
        }

        var results = new List<(string Store, BenchResult Result)>();
        for (var round = 1; round <= options.Rounds; round++)
        {
            foreach (var (clients, operation) in options.Clients.SelectMany(clients => Operations.Select(operation => (clients, operation))))
            {
                // Who goes first changes with the round.
                foreach (var store in round % 2 == 1 ? stores : stores.Reverse())
                {
                    var result = await store.Run(Settings(store, clients, operation, options.Time));
                    results.Add((store.Name, result));
                    await progress.WriteLineAsync($"round {round} of {options.Rounds}: {store.Name}, {clients} clients, {result.PerSecond:0} {operation}/s");
                }
            }
        }

        await WriteAsync(results, output);
    }

    private static BenchSettings Settings(Store store, int clients, BenchOperation operation, TimeSpan time) =>
        new(store.Addresses, clients, operation, ValueBytes, Keys, time, TimeSpan.FromSeconds(1), KeysAreThere: true);

    public static Task<BenchResult> RunOursAsync(BenchSettings settings) =>
        new BenchRun(settings, (address, value) => new HttpBenchConnection(address, new SkvForm(address, value)), null).RunAsync(CancellationToken.None);

    public static Task<BenchResult> RunEtcdAsync(BenchSettings settings) => RunEtcdAsync(settings, (connection, address, value) => new EtcdClient(connection, address, value));

    public static async Task<BenchResult> RunEtcdAsync(BenchSettings settings, Func<GrpcConnection, Uri, byte[], IBenchConnection> connect)
    {
        // To each member one connection, or as many as so many clients need. BenchRun deals the addresses out in turn, and so are the connections here.
        var count = Math.Min(settings.Clients, settings.Addresses.Count * (((settings.Clients - 1) / (settings.Addresses.Count * GrpcConnection.ClientsMax)) + 1));
        var connections = await Task.WhenAll(Enumerable.Range(0, count).Select(at => GrpcConnection.ConnectAsync(settings.Addresses[at % settings.Addresses.Count])));
        try
        {
            var next = 0;
            return await new BenchRun(settings, (address, value) => connect(connections[next++ % count], address, value), null).RunAsync(CancellationToken.None);
        }
        finally
        {
            Array.ForEach(connections, connection => connection.Dispose());
        }
    }

    private static async Task WriteAsync(List<(string Store, BenchResult Result)> results, TextWriter output)
    {
        await output.WriteLineAsync("medians; p50 and p99 in ms; client: microseconds of processor time that the load took for each request, on the same machine");
        await output.WriteLineAsync(
            $"{"op",-4} {"clients",7} {"skv/s",8} {"p50",7} {"p99",7} {"client",7} {"etcd/s",8} {"p50",7} {"p99",7} {"client",7} {"ratio",6}  errors");
        foreach (var runs in results.GroupBy(run => (run.Result.Operation, run.Result.Clients)).OrderByDescending(runs => runs.Key.Operation))
        {
            var (ours, theirs) = (Of(runs, "skv"), Of(runs, "etcd"));
            await output.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{runs.Key.Operation,-4} {runs.Key.Clients,7} {Text(ours)} {Text(theirs)} {Rate(ours) / Rate(theirs),6:0.00}  {Errors(ours)}/{Errors(theirs)}"));
        }

        static BenchResult[] Of(IEnumerable<(string Store, BenchResult Result)> runs, string store) => [.. runs.Where(run => run.Store == store).Select(run => run.Result)];
        static double Rate(BenchResult[] runs) => Contest.Median(runs, run => run.PerSecond);
        static long Errors(BenchResult[] runs) => runs.Sum(run => run.Errors.Values.Sum());
        static string Text(BenchResult[] runs) => string.Create(
            CultureInfo.InvariantCulture,
            $"{Rate(runs),8:0} {Contest.Median(runs, run => run.LatencyMs.P50),7:0.00} {Contest.Median(runs, run => run.LatencyMs.P99),7:0.00} {Contest.Median(runs, run => run.ClientMicroseconds),7:0.0}");
    }

    private sealed record Store(string Name, IReadOnlyList<Uri> Addresses, Func<BenchSettings, Task<BenchResult>> Run);
}
