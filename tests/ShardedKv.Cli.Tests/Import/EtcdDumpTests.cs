using System.Net.Http.Json;
using System.Text.Json;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Import;

public sealed class EtcdDumpTests
{
    [SkippableFact]
    public async Task The_dump_of_a_real_etcd_imports_and_compares_equal()
    {
        var (program, control) = (OutsideServer.Find("etcd"), OutsideServer.Find("etcdctl"));
        Skip.If(program is null || control is null, "etcd is needed (Debian's packages etcd-server and etcd-client)");
        using var skv = new Skv();
        await using var store = await StoreInProcess.StartAsync(2);
        var ports = FreePorts.Blocks(1);
        var (address, peer) = ($"http://127.0.0.1:{ports.Http}", $"http://127.0.0.1:{ports.Remote}");
        using var etcd = await OutsideServer.StartAsync(
            program!, ports.Http, "--data-dir", Path.Combine(skv.Folder, "etcd"),
            "--listen-client-urls", address, "--advertise-client-urls", address, "--listen-peer-urls", peer,
            "--initial-advertise-peer-urls", peer, "--initial-cluster", $"default={peer}");
        var large = new byte[1_200_000];
        new Random(1).NextBytes(large);
        (byte[] Key, byte[] Value, int Lease)[] keys =
        [
            ([0, 0xFB, 0xFF], [0xFB, 0xFF, 0xFE, 0], 0),
            ("/registry/größe"u8.ToArray(), "two\r\nlines, \"quoted\""u8.ToArray(), 0),
            ("empty"u8.ToArray(), [], 0),
            ("large"u8.ToArray(), large, 0),
            ("login"u8.ToArray(), "4711"u8.ToArray(), 77),
        ];
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(address) };
        await PostAsync("/v3/lease/grant", new { ID = 77, TTL = 3600 });
        foreach (var (key, value, lease) in keys)
        {
            await PostAsync("/v3/kv/put", new { key, value, lease });
        }

        var (code, output, error) = await skv.BashAsync(
            $"ETCDCTL_API=3 {control} --endpoints {address} --dial-timeout 30s --command-timeout 30s "
            + $"get '' --prefix -w json > dump && skv import dump -a {store.Address}");

        Assert.Equal((0, "Imported 5 keys (1.1 MiB), read as etcd.\n"), (code, output));
        Assert.Matches(@"leases cannot be imported.* \(key 'login'\) is the only such row", error);
        Assert.Equal(keys.Select(row => StoreContent.Line(row.Key, row.Value)), await StoreContent.OfAsync(store));

        async Task PostAsync(string path, object body) =>
            (await http.PostAsJsonAsync(path, body, JsonSerializerOptions.Default))
                .EnsureSuccessStatusCode().Dispose();
    }
}
