using System.Net;
using System.Net.Sockets;
using Akka.Discovery;

namespace Shop;

/// <summary>Finds the addresses of a DNS name, or of several names with commas between them.</summary>
public sealed class DnsDiscovery : ServiceDiscovery
{
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        var names = lookup.ServiceName.Split(',');
        var found = await Task
            .WhenAll(names.Select(name => Dns.GetHostAddressesAsync(name, AddressFamily.InterNetwork)))
            .WaitAsync(resolveTimeout);
        return new Resolved(lookup.ServiceName, found.SelectMany(ips => ips).Select(ip => new ResolvedTarget($"{ip}")));
    }
}
