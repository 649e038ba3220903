using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Has the same clients in the same process ask this store by HTTP, or etcd by gRPC.</summary>
internal static class EtcdComparison
{
    public static Task<BenchResult> RunOursAsync(BenchSettings settings) =>
        new BenchRun(settings, (address, value) => new RawBenchConnection(address, new SkvForm(address, value)), null).RunAsync(CancellationToken.None);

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
}
