using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>Nodes find each other over whatever transport Akka.Remote is set to, and survive an address that it cannot use.</summary>
public sealed class TransportTests
{
    [Fact]
    public async Task Nodes_whose_remoting_speaks_TLS_serve()
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllBytesAsync(file, Certificate("secret"));
            await ServeAsync($$"""
                akka.remote.dot-netty.tcp {
                  enable-ssl = true
                  ssl {
                    certificate { path = "{{file.Replace('\\', '/')}}", password = secret }
                    suppress-validation = true
                  }
                }
                """);
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>As tests do that cut actor systems off from each other.</summary>
    [Fact]
    public Task Nodes_whose_transport_has_an_adapter_serve() => ServeAsync("""akka.remote.dot-netty.tcp.applied-adapters = ["trttl"]""");

    [Fact]
    public async Task A_node_with_an_address_that_nobody_can_use_has_no_link_and_harms_nobody()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        var meta = await cluster.MetaAsync(0, state => state.Placements.Count == 2);
        var lost = new NodeRecord(new NodeName("n9"), new DirectoryId(Guid.NewGuid()), "nowhere", "");

        cluster.System(0).ActorSelection($"/system/{NodeActor.ActorName}").Tell(
            meta with { Version = meta.Version + 1, Nodes = meta.Nodes.Add(lost.Name, lost) });

        await cluster.MetaAsync(0, state => state.Nodes.ContainsKey(lost.Name));
        Assert.IsType<NodeHealth.Serving>(await cluster[0].HealthAsync());
    }

    private static async Task ServeAsync(string akka)
    {
        await using var cluster = await TestCluster.StartAsync(2, groups: 1, akka: akka, remoting: true);
        var key = Key.FromText("k");

        Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, new Put(key, "v"u8.ToArray())));
        Assert.Equal("v"u8.ToArray(), Assert.IsType<Found>(await cluster.AskUntilDoneAsync(1, new Get(key))).Value.ToArray());
    }

    /// <summary>Of a node that others call and that calls others.</summary>
    private static byte[] Certificate(string password)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], critical: false));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return certificate.Export(X509ContentType.Pfx, password);
    }
}
