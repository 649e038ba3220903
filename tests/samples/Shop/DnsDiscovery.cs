using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Discovery;

namespace Shop;

/// <summary>Finds the addresses of a DNS name, or of several names with commas between them.</summary>
public sealed class DnsDiscovery(ExtendedActorSystem system) : ServiceDiscovery
{
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        // A host may have addresses of both kinds, but its actor system has only one.
        var isIPv6 = system.Provider.DefaultAddress.Host?.Contains(':') == true;
        var family = isIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var names = lookup.ServiceName.Split(',');
        var found = await Task.WhenAll(names.Select(name => Dns.GetHostAddressesAsync(name, family)))
            .WaitAsync(resolveTimeout);
        var hosts = found.SelectMany(ips => ips).Select(ip => isIPv6 ? $"[{ip}]" : $"{ip}");
        return new Resolved(lookup.ServiceName, hosts.Select(host => new ResolvedTarget(host)));
    }
}
