using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <summary>Members of etcd with room for all the keys, which transactions load.</summary>
internal sealed class EtcdStore(int keys, int nodes, string directory) : LoadedStore("etcd", keys, nodes, directory)
{
    // One frame of HTTP/2 holds so many.
    private const int PutsPerTransaction = 50;
    private const int Loaders = 32;

    public override async Task LoadAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Loaders).Select(loader => Task.Run(async () =>
        {
            // Each has its own, because a connection's window holds only a few transactions.
            using var connection = await GrpcConnection.ConnectAsync(Addresses[0]);
            var call = new GrpcCall(_ => null);
            for (var first = loader * PutsPerTransaction; first < Keys; first += Loaders * PutsPerTransaction)
            {
                var puts = new List<byte>();
                for (var place = first; place < Math.Min(Keys, first + PutsPerTransaction); place++)
                {
                    puts.AddRange(PutAt(place).AsSpan());
                }

                var request = new GrpcRequest(Addresses[0], "/etcdserverpb.KV/Txn", [.. puts]);
                for (var tries = 1; await connection.CallAsync(request, call) is { } error; tries++)
                {
                    await (tries < 20 ? Task.Delay(500) : throw new InvalidOperationException($"etcd answered: {error}"));
                }
            }
        })));
    }

    public override Task<BenchResult> RunAsync(BenchOperation operation, TimeSpan time) => EtcdComparison.RunEtcdAsync(
        SettingsOf(operation, time),
        (connection, address, value) => new EtcdClient(connection, address, value) { RandomBytes = ValueBytes });

    protected override string[] CommandOf(int node, string folder) =>
    [
        "etcd", "--name", $"n{node}", "--data-dir", folder, "--log-level", "error",
        "--quota-backend-bytes", $"{64L << 30}",
        "--initial-cluster", string.Join(',', Addresses.Select((_, at) => $"n{at}={PeerOf(at)}")),
        "--listen-peer-urls", PeerOf(node), "--initial-advertise-peer-urls", PeerOf(node),
        "--listen-client-urls", $"http://{Addresses[node].Authority}",
        "--advertise-client-urls", $"http://{Addresses[node].Authority}",
    ];

    protected override async Task<bool> ServesAsync(HttpClient http)
    {
        using var answer = await http.GetAsync(new Uri(Addresses[0], "/health"));
        return answer.IsSuccessStatusCode;
    }

    private string PeerOf(int node) => $"http://127.0.0.1:{Ports.Remote + node}";

    /// <summary>TxnRequest { repeated RequestOp success = 2; }, RequestOp { PutRequest request_put = 2; }</summary>
    private byte[] PutAt(int place)
    {
        var (key, value) = (new byte[BenchKey.Bytes], new byte[ValueBytes]);
        BenchKey.Write(KeyAt(place), key);
        Random.Shared.NextBytes(value);
        return ProtoFields.Bytes(2, ProtoFields.Bytes(2, [.. ProtoFields.Bytes(1, key), .. ProtoFields.Bytes(2, value)]));
    }
}
