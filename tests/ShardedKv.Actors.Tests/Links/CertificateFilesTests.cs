using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>What an operator may put into the files, and when it comes into force.</summary>
public sealed class CertificateFilesTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly TestLog _log = new();

    public void Dispose() => _authority.Dispose();

    [Fact]
    public void A_renewed_certificate_is_taken_and_a_half_written_one_is_not()
    {
        var files = new CertificateFiles(_authority.Issue(), _log);
        var first = files.Current.Own.Thumbprint;
        var whole = File.ReadAllText(_authority.FileOf("node.pem"));

        File.WriteAllText(_authority.FileOf("node.pem"), whole[..(whole.Length / 2)]);
        files.Refresh();
        files.Refresh();

        Assert.Equal(first, files.Current.Own.Thumbprint);
        Assert.Matches("the previous one, valid until .*, stays in use", Assert.Single(_log.Lines));

        _authority.Issue();
        files.Refresh();
        files.Refresh();

        Assert.NotEqual(first, files.Current.Own.Thumbprint);
        Assert.Equal(2, _log.Lines.Count);
    }

    /// <summary>Two files are not replaced in one step.</summary>
    [Fact]
    public void A_new_certificate_waits_for_its_key()
    {
        var files = new CertificateFiles(_authority.Issue(), _log);
        var (first, firstKey) = (files.Current.Own.Thumbprint, File.ReadAllText(_authority.FileOf("node.key")));
        _authority.Issue();
        var secondKey = File.ReadAllText(_authority.FileOf("node.key"));

        File.WriteAllText(_authority.FileOf("node.key"), firstKey);
        files.Refresh();
        Assert.Equal(first, files.Current.Own.Thumbprint);

        File.WriteAllText(_authority.FileOf("node.key"), secondKey);
        files.Refresh();
        Assert.NotEqual(first, files.Current.Own.Thumbprint);
    }

    [Fact]
    public void Key_and_certificate_may_share_a_file_of_either_kind()
    {
        using var certificate = _authority.Certificate();
        var key = certificate.GetECDsaPrivateKey()!;
        var encrypted = key.ExportEncryptedPkcs8PrivateKeyPem("secret", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1_000));
        File.WriteAllText(_authority.FileOf("plain"), $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        File.WriteAllText(_authority.FileOf("encrypted"), $"{certificate.ExportCertificatePem()}\n{encrypted}");
        File.WriteAllBytes(_authority.FileOf("pfx"), certificate.Export(X509ContentType.Pfx, "secret"));

        Assert.All([("plain", ""), ("encrypted", "secret"), ("pfx", "secret")], file =>
        {
            var settings = new TlsSettings(_authority.FileOf(file.Item1), "", file.Item2, _authority.FileOf("authority.pem"), ChecksHostNames: false);

            Assert.Equal(certificate.Thumbprint, new CertificateFiles(settings, _log).Current.Own.Thumbprint);
        });
    }

    [Fact]
    public void A_node_does_not_start_with_what_others_would_refuse()
    {
        Assert.Contains("server and client", Refused(_authority.Issue(isForClientsOnly: true)), StringComparison.Ordinal);
        Assert.Contains("valid from", Refused(_authority.Issue(days: 0)), StringComparison.Ordinal);
        Assert.Contains("missing.pem", Refused(_authority.Issue() with { Authority = _authority.FileOf("missing.pem") }), StringComparison.Ordinal);
        Assert.Contains("authority", Refused(_authority.Issue() with { Authority = _authority.FileOf("node.key") }), StringComparison.Ordinal);
    }

    private string Refused(TlsSettings settings)
    {
        var refused = Assert.Throws<SettingsException>(() => new CertificateFiles(settings, _log));
        Assert.Equal("sharded-kv.links.tls.certificate", refused.Path);
        return refused.Message;
    }
}
