using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Testing.Certificates;

/// <summary>A root or intermediate certificate authority that lives in memory.</summary>
public sealed class Issuer
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly Issuer? _parent;
    private readonly X509Certificate2 _certificate;

    /// <param name="parent">Null: this is a root.</param>
    /// <param name="days">Until it expires; negative: it has expired.</param>
    /// <param name="mayIssue">False: its certificate does not allow what it does.</param>
    public Issuer(string name, Issuer? parent = null, int days = 3_650, bool mayIssue = true)
    {
        _parent = parent;
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(mayIssue, false, 0, critical: true));
        _certificate = parent?.Sign(request, days) ?? request.CreateSelfSigned(Start, End(days));
    }

    /// <summary>This authority's certificate alone.</summary>
    public string Pem => _certificate.ExportCertificatePem() + "\n";

    private static DateTimeOffset Start => DateTimeOffset.UtcNow.AddDays(-10);

    private string Intermediates => _parent is null ? "" : Pem + _parent.Intermediates;

    /// <returns>A certificate for 127.0.0.1 with its key. Unless a use is left out, it is a node's.</returns>
    public X509Certificate2 Issue(string name, int days = 365, bool isServer = true, bool isClient = true)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var (server, client) = (new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2"));
        OidCollection uses = isServer && isClient ? [server, client] : [isServer ? server : client];
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(uses, false));
        var hosts = new SubjectAlternativeNameBuilder();
        hosts.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(hosts.Build());
        using var issued = Sign(request, days);
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>Writes a node's certificate with its key, and the authority's file, into the folder.</summary>
    /// <param name="authority">The contents of the authority's file.</param>
    /// <returns>The HOCON that names the files.</returns>
    public string Install(string folder, string name, string authority, int days = 365, bool withChain = true)
    {
        Directory.CreateDirectory(folder);
        using var certificate = Issue(name, days);
        using var key = certificate.GetECDsaPrivateKey()!;
        var (own, trusted) = (Path.Combine(folder, $"{name}.pem"), Path.Combine(folder, $"{name}-authority.pem"));
        var chain = withChain ? Intermediates : "";
        File.WriteAllText(own, $"{certificate.ExportCertificatePem()}\n{chain}{key.ExportPkcs8PrivateKeyPem()}");
        File.WriteAllText(trusted, authority);
        return $"sharded-kv.links.tls {{ certificate = \"{own}\", authority = \"{trusted}\" }}\n";
    }

    private static DateTimeOffset End(int days) => DateTimeOffset.UtcNow.AddDays(days).AddHours(1);

    private X509Certificate2 Sign(CertificateRequest request, int days) => request.Create(
        _certificate.SubjectName,
        X509SignatureGenerator.CreateForECDsa(_key),
        Start,
        End(days),
        [1, .. RandomNumberGenerator.GetBytes(15)]);
}
