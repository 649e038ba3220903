using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Hosting.Tests;

/// <summary>A failed TLS handshake with a peer never shuts the application's actor system down.</summary>
public sealed class BadPeerTests : IDisposable
{
    private const string Remoting = """
        akka.loglevel = OFF
        akka.actor.provider = remote
        akka.remote { retry-gate-closed-for = 100ms, dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        sharded-kv.peer.hello-interval = 200ms

        """;

    private readonly TestFolder _folder = new();
    private readonly Issuer _authority = new("ours");

    public enum Role
    {
        NodeWithNamedPeers,
        NodeWithDiscovery,
        Client,
        ClientWithDiscovery,
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(Role.NodeWithNamedPeers), InlineData(Role.NodeWithDiscovery)]
    [InlineData(Role.Client), InlineData(Role.ClientWithDiscovery)]
    public async Task An_application_with_its_own_remoting_TLS_outlives_a_port_that_accepts_and_closes(Role role)
    {
        using var bad = new BadPort();
        Directory.CreateDirectory(_folder["tls"]);
        var file = Path.Combine(_folder["tls"], "own.pfx");
        await File.WriteAllBytesAsync(file, _authority.Issue("app").Export(X509ContentType.Pfx, "secret"));
        var settings = Remoting + $$"""
            akka.remote.dot-netty.tcp {
              enable-ssl = on, ssl.certificate { path = "{{file.Replace('\\', '/')}}", password = secret }
            }
            akka.discovery { method = config, config.services.shop.endpoints = ["127.0.0.1:{{bad.Port}}"] }
            """;
        await using var host = await TestHost.StartAsync(
            akka => Configure(role, bad.Port, akka.AddHocon(settings, HoconAddMode.Prepend)));

        await bad.DialledAsync(3);

        Assert.Null(CoordinatedShutdown.Get(host.System).ShutdownReason);
    }

    [Fact]
    public async Task An_application_with_RemotingTls_outlives_a_peer_of_an_unknown_authority()
    {
        using var bad = new BadPort(certificate: new Issuer("unknown").Issue("n2"));
        var tls = _authority.Install(_folder["tls"], "n1", _authority.Pem);
        var config = ConfigurationFactory.ParseString(Remoting + tls);
        using var system = ActorSystem.Create("shop", RemotingTls.SetupFor(config));
        ShardedKvClientNode.Get(system, new ShardedKvClientOptions { Nodes = [$"127.0.0.1:{bad.Port}"] });

        await bad.DialledAsync(3);

        Assert.Null(CoordinatedShutdown.Get(system).ShutdownReason);
        await system.Terminate();
    }

    [Fact]
    public async Task The_health_check_is_degraded_before_the_certificate_expires_and_the_end_has_its_reason()
    {
        var tls = _authority.Install(_folder["tls"], "n1", _authority.Pem, days: 3);
        await using var host = await TestHost.StartAsync(akka => akka
            .AddHocon(Remoting + tls, HoconAddMode.Prepend)
            .WithShardedKv(options => (options.DataDirectory, options.Groups) = (_folder["n1"], 1)));
        var node = ShardedKvExtension.Get(host.System);

        var health = await host.HealthAsync(entry => entry.Status != HealthStatus.Unhealthy);
        await CoordinatedShutdown.Get(host.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);

        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("CN=n1 expires in 3 days", health.Description, StringComparison.Ordinal);
        Assert.Equal("the node was stopped because Akka.Cluster downed it", await node.Ended);
    }

    private void Configure(Role role, int port, AkkaConfigurationBuilder akka)
    {
        var bootstrap = role is Role.NodeWithDiscovery or Role.ClientWithDiscovery
            ? KvBootstrap.FromDiscovery("shop", nodes: 2)
            : KvBootstrap.Nodes("n1@127.0.0.1:1", $"n2@127.0.0.1:{port}");
        if (role is Role.Client or Role.ClientWithDiscovery)
        {
            akka.WithShardedKvClient(bootstrap);
            return;
        }

        akka.WithShardedKv(options =>
            (options.NodeName, options.DataDirectory, options.Bootstrap) = ("n1", _folder["n1"], bootstrap));
    }
}
