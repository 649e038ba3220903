using System.Net;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Proxies;

/// <summary>Tokens that name as many shards as a cluster can have, each after two million writes.</summary>
public sealed class NginxTests
{
    private static readonly ClusterId Cluster = new(Guid.NewGuid());
    private static readonly Key Owner = Key.FromText("owner");

    [SkippableFact]
    public async Task Sessions_and_watches_pass_an_nginx_with_its_default_limits()
    {
        var program = OutsideServer.Find("nginx");
        Skip.If(program is null, "nginx is needed (Debian's package nginx-light)");
        using var skv = new Skv();
        await using var store = await StoreInProcess.StartAsync(1);
        var port = FreePorts.Blocks(1).Http;
        using var nginx = await StartAsync(program!, skv, port, store.Address);
        var (listed, next) = (TokenAt(2_000_000), TokenAt(2_000_001));
        var written = new ShardMark(new ShardId(7), new Revision(2_050_000), Cluster);
        store.Instead = request => request switch
        {
            Scan => new Scanned([new(Owner, new Revision(1), "dave"u8.ToArray())], 1, null) { Seen = listed },
            Watch watch when listed.Equals(watch.From) => new Watched([], next),
            Put => new Done(written.Revision) { Mark = written },
            Get { Tier: ReadTier.SessionTier tier } when tier.Token.Equals(listed.With(written)) => new NotFound(),
            _ => new Rejected(RejectReason.Malformed, "the token did not arrive whole"),
        };
        var address = new Uri($"http://127.0.0.1:{port}");
        using var client = new KvClient(new KvClientOptions([address]));

        var scan = await client.AskAsync(new Scan(KeyRange.All));
        var poll = await client.AskAsync(new Watch(KeyRange.All) { From = listed });
        var put = await client.AskAsync(new Put(Owner, default), new AskOptions { SessionToken = scan.SessionToken });
        var read = new Get(Owner) { Tier = ReadTier.Session(SessionToken.Empty) };
        var get = await client.AskAsync(read, new AskOptions { SessionToken = put.SessionToken });

        Assert.Equal((listed, 1), (Assert.IsType<Scanned>(scan.Reply).Seen, ((Scanned)scan.Reply).Rows.Length));
        Assert.Equal(next, Assert.IsType<Watched>(poll.Reply).Next);
        Assert.IsType<NotFound>(get.Reply);
        Assert.Equal(listed.With(written).ToText(), get.SessionToken);

        // A client that does not ask for short tokens gets what it always got.
        using var plain = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var direct = await plain.GetAsync(new Uri(store.Address, "/v1/kv"));
        using var proxied = await plain.GetAsync(new Uri(address, "/v1/kv"));
        Assert.Equal([listed.ToText()], direct.Headers.GetValues("Session-Token"));
        Assert.Equal(HttpStatusCode.BadGateway, proxied.StatusCode);
    }

    private static SessionToken TokenAt(long revision) => SessionToken.Empty.Reach(
        Enumerable.Range(0, SessionToken.MarksMax).Select(shard => new ShardMark(new(shard), new(revision))), Cluster);

    private static Task<OutsideServer> StartAsync(string program, Skv skv, int port, Uri node)
    {
        string[] kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        skv.Write("nginx.conf", $$"""
            daemon off; master_process off; pid nginx.pid; events {}
            http {
              access_log off; {{string.Concat(kinds.Select(kind => $"{kind}_temp_path {kind}; "))}}
              server { listen 127.0.0.1:{{port}}; location / { proxy_pass http://{{node.Authority}}; } }
            }
            """);
        return OutsideServer.StartAsync(program, port, "-p", skv.Folder, "-c", "nginx.conf", "-e", "stderr");
    }
}
