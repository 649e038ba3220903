using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Actors.Certificates;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>Issues nodes' certificates into files of a folder that goes with it.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skv-tls-").FullName;
    private readonly X509Certificate2 _root;

    public TestAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Path.GetFileName(_folder)}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        _root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(400));
        File.WriteAllText(FileOf("authority.pem"), _root.ExportCertificatePem());
    }

    public string FileOf(string name) => Path.Combine(_folder, name);

    /// <summary>As an operator's tool writes them: <c>node.pem</c> and <c>node.key</c>.</summary>
    public TlsSettings Issue(string host = "localhost", int days = 365, bool isForClientsOnly = false)
    {
        using var certificate = Certificate(host, days, isForClientsOnly);
        File.WriteAllText(FileOf("node.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(FileOf("node.key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return new TlsSettings(FileOf("node.pem"), FileOf("node.key"), "", FileOf("authority.pem"), ChecksHostNames: false);
    }

    /// <summary>For a node that trusts the other authority as well as its own.</summary>
    public TlsSettings IssueTrusting(TestAuthority other)
    {
        File.AppendAllText(FileOf("authority.pem"), $"\n{other._root.ExportCertificatePem()}");
        return Issue();
    }

    public X509Certificate2 Certificate(string host = "localhost", int days = 365, bool isForClientsOnly = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        var uses = new OidCollection { new Oid("1.3.6.1.5.5.7.3.2") };
        if (!isForClientsOnly)
        {
            uses.Add(new Oid("1.3.6.1.5.5.7.3.1"));
        }

        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(uses, critical: false));
        using var issued = request.Create(_root, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(days), RandomNumberGenerator.GetBytes(16));
        return issued.CopyWithPrivateKey(key);
    }

    public void Dispose()
    {
        _root.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
