using System.Net;
using System.Net.Sockets;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Servers;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Whatever happens at another node's ports, or comes in at its own, a healthy node goes on serving.</summary>
[Trait("Category", "Long")]
public sealed class BadPeerTests : IDisposable
{
    private const string Settings = """
        sharded-kv { groups = 1, shards = 4, peer.hello-interval = 300ms }
        akka.remote.retry-gate-closed-for = 200ms
        """;

    private const int LinksAboveRemoting = 1_000;

    private readonly TestFolder _folder = new();
    private readonly Issuer _authority = new("ours");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_node_with_a_certificate_of_an_unknown_authority_stops_nobody_and_rejoins_with_a_good_one()
    {
        await using var nodes = await StartAsync();
        await nodes[2].KillAsync();
        var unknown = new Issuer("unknown");
        unknown.Install(_folder.Path, "n3", unknown.Pem + _authority.Pem);

        nodes[2].Start();
        await nodes[0].SaysAsync("TLS handshake failed");
        await nodes[1].SaysAsync("TLS handshake failed");

        await nodes[0].WritesAsync();
        await nodes[1].WritesAsync();
        await nodes[2].KillAsync();
        _authority.Install(_folder.Path, "n3", _authority.Pem);
        nodes[2].Start();
        await nodes.HaveLeadersAsync();
        await nodes[2].WritesAsync();
        await nodes.StopAsync();
    }

    [Fact]
    public async Task A_port_that_accepts_and_closes_or_shows_an_expired_certificate_stops_nobody()
    {
        await using var nodes = await StartAsync();
        var port = await RemotingPortAsync(nodes, 2);
        await nodes[2].KillAsync();

        using (var closing = new BadPort(port))
        {
            await closing.DialledAsync(6);
        }

        using (var expired = new BadPort(port, _authority.Issue("n3", days: -1)))
        {
            await expired.DialledAsync(4);
        }

        await nodes[0].WritesAsync();
        await nodes[1].WritesAsync();
        Signals.Send(nodes[0].ProcessId, Signals.Terminate);
        Assert.Equal(0, await nodes[0].EndedAsync());
        Assert.EndsWith("node n1 has stopped because it received SIGTERM", nodes[0].Output, StringComparison.Ordinal);
    }

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task Floods_and_garbage_on_the_ports_between_nodes_take_few_descriptors_and_lock_no_node_out(bool tls)
    {
        const int connectionsPerPort = 400, handshakesMax = 64, slack = 40;
        Skip.IfNot(OperatingSystem.IsLinux(), "descriptors are counted in /proc");
        await using var nodes = await StartAsync(count: 2, tls);
        var remoting = await RemotingPortAsync(nodes, 0);
        var before = SocketsOf(nodes[0]);
        List<TcpClient> flood = [];
        try
        {
            for (var made = 0; made < connectionsPerPort; made++)
            {
                flood.Add(await IntrudeAsync(remoting, made));
                flood.Add(await IntrudeAsync(remoting + LinksAboveRemoting, made));
            }

            await nodes[0].WritesAsync();
            Assert.InRange(SocketsOf(nodes[0]) - before, -slack, (2 * handshakesMax) + slack);

            await nodes[1].KillAsync();
            nodes[1].Start();
            await nodes.HaveLeadersAsync();
            await nodes[1].WritesAsync();
            await nodes.StopAsync();
        }
        finally
        {
            flood.ForEach(client => client.Dispose());
        }
    }

    private static int SocketsOf(TestNode node) => new DirectoryInfo($"/proc/{node.ProcessId}/fd").GetFileSystemInfos()
        .Count(descriptor => descriptor.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true);

    /// <summary>Most connections say nothing. Others stall in a TLS record, or send what no node would.</summary>
    private static async Task<TcpClient> IntrudeAsync(int port, int number)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        byte[] said = (number % 8) switch
        {
            0 => [0x16, 3, 1, 2, 0, 1],
            1 => "GET / HTTP/1.1\r\n\r\n"u8.ToArray(),
            2 => [4, 0, 0, 0, 0xff, 0xff, 0xff, 0xff],
            _ => [],
        };
        await client.Client.SendAsync(said);
        return client;
    }

    private static async Task<int> RemotingPortAsync(TestNodes nodes, int index) =>
        IPEndPoint.Parse((await nodes.Status.GetAsync(nodes[index].Address)).Nodes[index].RemotingAddress!).Port;

    private Task<TestNodes> StartAsync(int count = 3, bool tls = true) => TestNodes.StartAsync(
        _folder.Path,
        count,
        Settings,
        number => tls ? _authority.Install(_folder.Path, $"n{number}", _authority.Pem) : "");
}
