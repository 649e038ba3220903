using ShardedKv.Testing.Certificates;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>The certificates that operators give their nodes.</summary>
public sealed class CertificateTests : IDisposable
{
    /// <summary>Nobody can guess the links' ports, so the nodes' first contact goes through Akka.Remote.</summary>
    private const string Settings = """
        sharded-kv { groups = 1, shards = 4, links.port = 0, peer.hello-interval = 300ms }
        akka.remote.retry-gate-closed-for = 200ms
        """;

    private readonly TestFolder _folder = new();
    private readonly Issuer _root = new("root");

    public void Dispose() => _folder.Dispose();

    [Trait("Category", "Long")]
    [Fact]
    public async Task Nodes_of_different_intermediate_authorities_form_a_cluster_and_one_warns_of_its_expiry()
    {
        const string warning = "the node's certificate CN=n2 expires in 5 days";
        await using var nodes = await TestNodes.StartAsync(_folder.Path, 2, Settings, number =>
            new Issuer($"team {number}", _root).Install(_folder.Path, $"n{number}", _root.Pem, number == 2 ? 5 : 365));
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(30));
        await nodes[0].WritesAsync();

        var health = await nodes[0].HealthyAsync();
        var check = await SkvProcess.RunAsync("node", "--check", "--config", _folder.Sub("n2/node.conf"));
        var status = await nodes.Status.WaitForAsync(nodes[0].Address, "all report", all => all.Nodes[1].Reachable);
        var metrics = await http.GetStringAsync(new Uri(nodes[1].Address, "/metrics"));

        Assert.Equal(0, check.Code);
        Assert.Contains($"warning: n2: {warning}", health, StringComparison.Ordinal);
        Assert.All(
            [check.Error, nodes[1].Output, status.Nodes[1].CertificateWarning],
            text => Assert.Contains(warning, text, StringComparison.Ordinal));
        Assert.Null(status.Nodes[0].CertificateWarning);
        var gauge = metrics.Split('\n').Single(
            line => line.StartsWith("shardedkv_certificate_expiry_timestamp_seconds{", StringComparison.Ordinal));
        var expiry = DateTimeOffset.FromUnixTimeSeconds(long.Parse(gauge.Split(' ')[^1], null));
        Assert.Equal(5, (expiry - DateTimeOffset.UtcNow).Days);
    }

    [Fact]
    public async Task A_certificate_without_its_intermediate_fails_the_check_and_a_start_warns_of_it()
    {
        var ports = FreePorts.Blocks(1);
        var tls = new Issuer("team", _root).Install(_folder.Path, "n1", _root.Pem, withChain: false);
        var nodes = $"sharded-kv.bootstrap.nodes = [\"n1@127.0.0.1:{ports.Remote}\"]";
        await using var node = new TestNode("n1", _folder.Path, ports.Http, ports.Remote, tls + nodes);

        var (code, _, error) = await SkvProcess.RunAsync("node", "--check", "--config", _folder.Sub("node.conf"));
        node.Start();

        Assert.Equal(8, code);
        Assert.Contains("its chain ends at the issuer CN=team", error, StringComparison.Ordinal);
        await node.SaysAsync("its chain ends at the issuer CN=team");
        Assert.Contains("its chain ends at the issuer CN=team", await node.HealthyAsync(), StringComparison.Ordinal);
    }

    [Trait("Category", "Long")]
    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task Nodes_are_upgraded_one_by_one_with_and_without_TLS(bool tls)
    {
        var older = Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM");
        Skip.If(older is null, "SKV_OLDER_PROGRAM names the program to upgrade from");
        await using var nodes = await TestNodes.StartAsync(
            _folder.Path,
            3,
            Settings,
            number => tls ? _root.Install(_folder.Path, $"n{number}", _root.Pem) : "",
            prepare: node => node.Program = older);

        foreach (var node in nodes.All)
        {
            Assert.Equal(0, await node.StopAsync());
            node.Program = SkvProcess.Program;
            node.Start();
            await nodes.Status.WaitForAsync(node.Address, $"{node.Name} reaches all", status =>
                StatusClient.HasLeaders(status) && status.Nodes.All(row => row.Reachable));
            await node.WritesAsync();
        }

        await nodes.StopAsync();
    }
}
