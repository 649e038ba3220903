using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Actors.Certificates;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Certificates;

/// <summary>Defines what each kind of certificate says and what it may be used for.</summary>
/// <remarks>
/// The ports between nodes demand a certificate that allows both server and client authentication. A client's
/// certificate allows only the second, so one authority can issue both kinds.
/// </remarks>
internal static class CertificateRequests
{
    /// <summary>The name has a random part, so that two authorities in one file can be told apart.</summary>
    public static X500DistinguishedName NewAuthorityName() =>
        Subject($"skv authority {RandomNumberGenerator.GetHexString(8, lowercase: true)}");

    public static CertificateRequest Authority(X500DistinguishedName name, PublicKey key)
    {
        var request = Request(name, key, X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request;
    }

    /// <summary>The common name has a prefix, so that a node is not mistaken for a user of the same name.</summary>
    public static CertificateRequest Node(string name, IEnumerable<string> hosts, PublicKey key)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            AddHost(names, host);
        }

        var request = Leaf(
            $"skv node {name}", key, [new Oid(CertificatePurpose.ServerUse), new Oid(CertificatePurpose.ClientUse)]);
        request.CertificateExtensions.Add(names.Build());
        return request;
    }

    public static CertificateRequest Client(string user, PublicKey key) =>
        Leaf(user, key, [new Oid(CertificatePurpose.ClientUse)]);

    public static IReadOnlyList<string> HostsOf(X509Certificate2 certificate) =>
    [
        .. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(names =>
            names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString()))),
    ];

    private static void AddHost(SubjectAlternativeNameBuilder names, string host)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            names.AddIpAddress(address);
            return;
        }

        var withoutWildcard = host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host;
        if (Uri.CheckHostName(withoutWildcard) != UriHostNameType.Dns)
        {
            throw new UsageException($"'{host}' is not a host name or an IP address. Leave out any scheme and port.");
        }

        names.AddDnsName(host);
    }

    private static CertificateRequest Leaf(string commonName, PublicKey key, OidCollection uses)
    {
        var request = Request(Subject(commonName), key, X509KeyUsageFlags.DigitalSignature);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(uses, critical: false));
        return request;
    }

    private static CertificateRequest Request(X500DistinguishedName name, PublicKey key, X509KeyUsageFlags usage)
    {
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(key, critical: false));
        return request;
    }

    private static X500DistinguishedName Subject(string commonName)
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName(commonName);
        return name.Build();
    }
}
