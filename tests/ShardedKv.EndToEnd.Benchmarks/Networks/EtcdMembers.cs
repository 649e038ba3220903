using System.Text;
using System.Text.Json;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>A member of etcd with default settings beside each node, and the requests that it is asked by gRPC.
/// </summary>
internal sealed class EtcdMembers(int count, CancellationToken stop) : IDisposable
{
    private const int Lease = 1;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private readonly List<NetworkProcess> _members = [];
    private readonly List<GrpcConnection> _connections = [];

    public static (string Method, byte[] Message) Put(string key) =>
        ("etcdserverpb.KV/Put", [.. Text(1, key), .. Text(2, "value")]);

    public static (string Method, byte[] Message) Get(string key) => ("etcdserverpb.KV/Range", Text(1, key));

    /// <param name="prefix">Ends with a slash.</param>
    public static (string Method, byte[] Message) FirstTen(string prefix) =>
        ("etcdserverpb.KV/Range", [.. Text(1, prefix), .. Text(2, $"{prefix[..^1]}0"), .. ProtoFields.Number(3, 10)]);

    /// <summary>All locks share a lease that exists already, as those of one session do.</summary>
    public static (string Method, byte[] Message) Lock(string name) =>
        ("v3lockpb.Lock/Lock", [.. Text(1, name), .. ProtoFields.Number(2, Lease)]);

    /// <summary>A transaction of gets or of puts: TxnRequest { repeated RequestOp success = 2; }, and
    /// RequestOp { RangeRequest request_range = 1; PutRequest request_put = 2; }.</summary>
    public static (string Method, byte[] Message) Transaction(bool writes, params string[] keys)
    {
        var operations = keys.Select(key =>
            writes ? ProtoFields.Bytes(2, Put(key).Message) : ProtoFields.Bytes(1, Get(key).Message));
        return ("etcdserverpb.KV/Txn", [.. operations.SelectMany(operation => ProtoFields.Bytes(2, operation))]);
    }

    public async Task StartAsync(string folder)
    {
        var all = string.Join(',', Enumerable.Range(1, count).Select(node => $"n{node}={PeerUrl(node)}"));
        var data = Path.Combine(folder, $"etcd-{Guid.NewGuid():n}");
        for (var node = 1; node <= count; node++)
        {
            _members.Add(new NetworkProcess(node, "setsid",
            [
                "etcd", "--name", $"n{node}", "--data-dir", Path.Combine(data, $"n{node}"), "--initial-cluster", all,
                "--listen-peer-urls", PeerUrl(node), "--initial-advertise-peer-urls", PeerUrl(node),
                "--listen-client-urls", ClientUrl(node), "--advertise-client-urls", ClientUrl(node),
            ]));
            _members[^1].Start();
        }

        await LeaderAsync();
        for (var node = 1; node <= count; node++)
        {
            _connections.Add(await GrpcConnection.ConnectAsync(new Uri(ClientUrl(node))));
        }

        byte[] grant = [.. ProtoFields.Number(1, 3_600), .. ProtoFields.Number(2, Lease)];
        await AskAsync(1, ("etcdserverpb.Lease/LeaseGrant", grant));
    }

    /// <returns>The number of the leader's node.</returns>
    public async Task<int> LeaderAsync()
    {
        using var http = NodeHttp.Client(WaitMax);
        for (var attempt = 0; attempt < 300; attempt++)
        {
            var node = 1 + (attempt % count);
            try
            {
                using var body = new StringContent("{}");
                var address = new Uri($"{ClientUrl(node)}/v3/maintenance/status");
                using var answer = await http.PostAsync(address, body, stop);
                var status = JsonElement.Parse(await answer.Content.ReadAsStringAsync(stop));
                if (status.TryGetProperty("leader", out var leader)
                    && leader.GetString() == status.GetProperty("header").GetProperty("member_id").GetString())
                {
                    return node;
                }
            }
            catch (HttpRequestException)
            {
                await Task.Delay(100, stop);
            }
        }

        throw new TimeoutException($"etcd has no leader. Its last line was: {_members[0].Lines.LastOrDefault()}");
    }

    public async Task AskAsync(int node, (string Method, byte[] Message) call)
    {
        var request = new GrpcRequest(new Uri(ClientUrl(node)), $"/{call.Method}", call.Message);
        var answer = _connections[node - 1].CallAsync(request, new GrpcCall(_ => null)).AsTask();
        if (await answer.WaitAsync(WaitMax, stop).ConfigureAwait(ConfigureAwaitOptions.ForceYielding) is { } error)
        {
            throw new InvalidOperationException($"etcd did not do {call.Method}: {error}");
        }
    }

    public void Dispose()
    {
        _connections.ForEach(connection => connection.Dispose());
        _members.ForEach(member => member.Dispose());
    }

    private static byte[] Text(int field, string text) => ProtoFields.Bytes(field, Encoding.ASCII.GetBytes(text));

    private static string PeerUrl(int node) => $"http://{TestNetwork.Address(node)}:2380";

    private static string ClientUrl(int node) => $"http://{TestNetwork.Address(node)}:2379";
}
