using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Certificates;

/// <summary>A certificate authority with its private key. Another tool may have created it.</summary>
internal sealed class SigningAuthority : IDisposable
{
    /// <summary>Certificates are valid from this long ago, because other machines' clocks may be behind.</summary>
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromHours(1);

    private readonly X509Certificate2 _certificate;

    private SigningAuthority(X509Certificate2 certificate) => _certificate = certificate;

    public static SigningAuthority Open(CertificatePaths paths)
    {
        if (new[] { paths.Certificate, paths.Key }.FirstOrDefault(path => !File.Exists(path)) is { } missing)
        {
            throw new UsageException(
                $"{missing} does not exist. Run 'skv cert authority' first, or name the authority's directory "
                + "with --directory.",
                ExitCode.Failed);
        }

        return new SigningAuthority(X509Certificate2.CreateFromPemFile(paths.Certificate, paths.Key));
    }

    /// <returns>The certificate of a new authority, as PEM.</returns>
    public static string Create(ECDsa key, int days)
    {
        var request = CertificateRequests.Authority(CertificateRequests.NewAuthorityName(), new PublicKey(key));
        return Sign(request, request.SubjectName, key, DateTimeOffset.UtcNow.AddDays(days));
    }

    /// <returns>A certificate with the same name and key, which therefore verifies all that the old one did.</returns>
    public string Renew(int days)
    {
        if (_certificate.Subject != _certificate.Issuer)
        {
            throw new UsageException("This is an intermediate authority. Ask its issuer to renew it.", ExitCode.Failed);
        }

        var request = new CertificateRequest(
            _certificate.SubjectName, _certificate.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in _certificate.Extensions.Where(one => one is not X509AuthorityKeyIdentifierExtension))
        {
            request.CertificateExtensions.Add(extension);
        }

        return Sign(request, DateTimeOffset.UtcNow.AddDays(days));
    }

    /// <returns>The certificate as PEM. It expires no later than the authority does.</returns>
    public string Issue(CertificateRequest request, int days)
    {
        var (now, ownEnd) = (DateTimeOffset.UtcNow, new DateTimeOffset(_certificate.NotAfter));
        if (ownEnd <= now)
        {
            throw new UsageException(
                $"The authority expired at {ownEnd:u}. Run 'skv cert authority --renew' first.", ExitCode.Failed);
        }

        if (_certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } identifier)
        {
            request.CertificateExtensions.Add(
                X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(identifier));
        }

        return Sign(request, now.AddDays(days) < ownEnd ? now.AddDays(days) : ownEnd);
    }

    public void Dispose() => _certificate.Dispose();

    private string Sign(CertificateRequest request, DateTimeOffset end)
    {
        using var key = (AsymmetricAlgorithm?)_certificate.GetECDsaPrivateKey() ?? _certificate.GetRSAPrivateKey();
        return Sign(request, _certificate.SubjectName, key, end);
    }

    private static string Sign(
        CertificateRequest request, X500DistinguishedName issuer, AsymmetricAlgorithm? key, DateTimeOffset end)
    {
        var signer = key switch
        {
            ECDsa elliptic => X509SignatureGenerator.CreateForECDsa(elliptic),
            RSA rsa => X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1),
            _ => throw new CryptographicException("The authority's key must be an ECDSA or RSA key."),
        };
        byte[] serialNumber = [1, .. RandomNumberGenerator.GetBytes(15)];
        using var signed = request.Create(issuer, signer, DateTimeOffset.UtcNow - ClockSkewMax, end, serialNumber);
        return signed.ExportCertificatePem();
    }
}
