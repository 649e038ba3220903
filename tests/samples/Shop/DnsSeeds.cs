using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Discovery;
using Akka.Event;
using Akka.Hosting;

namespace Shop;

/// <summary>Has the store and Akka.Cluster find the other hosts in DNS, because fixed seed nodes would not survive a
/// rollout that changes every address.</summary>
internal static class DnsSeeds
{
    private static readonly TimeSpan JoinPause = TimeSpan.FromSeconds(2);

    /// <param name="bootstrap">The store's settings <c>Service</c> and <c>Total</c>. Without a service, this method
    /// does nothing.</param>
    public static AkkaConfigurationBuilder WithDnsSeeds(this AkkaConfigurationBuilder akka, IConfiguration bootstrap)
    {
        if (bootstrap["Service"] is not { } service)
        {
            return akka;
        }

        // The first seed founds a cluster when all others have answered that they know none, or after the timeout.
        // Silence must never be enough, or a new host that is cut off would found a second cluster.
        var settings = $$"""
            akka.cluster.seed-node-timeout = 1d
            akka.discovery { method = dns, dns.class = "{{typeof(DnsDiscovery).AssemblyQualifiedName}}" }
            """;
        return akka
            .AddHocon(settings, HoconAddMode.Prepend)
            .WithAkkaClusterReadinessCheck()
            .AddStartup((system, registry) => { _ = JoinAsync(system, service, bootstrap.GetValue<int>("Total")); });
    }

    private static async Task JoinAsync(ActorSystem system, string service, int founders)
    {
        var cluster = Cluster.Get(system);
        for (; !cluster.IsTerminated && cluster.State.Members.IsEmpty; await Task.Delay(JoinPause))
        {
            try
            {
                var found = await Discovery.Get(system).Default.Lookup(service, JoinPause);
                var seeds = found.Addresses.Select(target => cluster.SelfAddress.WithHost(target.Host))
                    .Order().ToList();

                // While DNS lists too few hosts, this one may join a cluster, but must not found one.
                cluster.JoinSeedNodes(seeds.Count >= founders ? seeds : seeds.Except([cluster.SelfAddress]));
            }
            catch (Exception failure) when (failure is SocketException or TimeoutException)
            {
                system.Log.Warning("Cannot look up {0}: {1}", service, failure.Message);
            }
        }
    }
}
