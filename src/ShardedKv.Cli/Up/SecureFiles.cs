using System.Net;
using System.Net.NetworkInformation;
using ShardedKv.Cli.Certificates;

namespace ShardedKv.Cli.Up;

/// <summary>The certificates and the administrator's password of a cluster from <c>skv up --secure</c>.</summary>
internal sealed class SecureFiles(string directory)
{
    public CertificateDirectory Certificates { get; } = new(Path.Combine(directory, "certificates"));

    public string Password => Path.Combine(directory, "admin-password");

    /// <summary>Creates what is missing. The nodes' certificates are renewed, because --bind can change.</summary>
    public void Prepare(IReadOnlyList<NodePlan> plans)
    {
        if (!Certificates.Authority.Exists)
        {
            Certificates.CreateAuthority();
        }

        foreach (var plan in plans)
        {
            string[] hosts = ["localhost", $"{IPAddress.Loopback}", .. HostsOf(plan.Http.Address)];
            _ = Certificates.Node(plan.Name).Exists
                ? Certificates.RenewNode(plan.Name, hosts)
                : Certificates.CreateNode(plan.Name, hosts);
        }
    }

    private static IEnumerable<string> HostsOf(IPAddress bound)
    {
        if (!bound.Equals(IPAddress.Any) && !bound.Equals(IPAddress.IPv6Any))
        {
            return [$"{bound}"];
        }

        return NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Select(own => $"{own.Address}")
            .Append(Dns.GetHostName())
            .Where(host => Uri.CheckHostName(host) != UriHostNameType.Unknown);
    }
}
