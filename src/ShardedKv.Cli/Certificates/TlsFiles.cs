using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;

namespace ShardedKv.Cli.Certificates;

/// <summary>The absolute paths of the PEM files for https. Each is null if it is not used.</summary>
internal sealed record TlsFiles(string? Authority = null, string? Certificate = null, string? Key = null)
{
    /// <summary>Takes what is missing here from a saved login.</summary>
    public TlsFiles Or(TlsFiles? saved) => Certificate is null
        ? new(Authority ?? saved?.Authority, saved?.Certificate, saved?.Key)
        : new(Authority ?? saved?.Authority, Certificate, Key);

    /// <exception cref="UsageException">A file cannot be used.</exception>
    public KvClientOptions AddTo(KvClientOptions options)
    {
        options = options with { TrustedAuthorities = Authority is null ? null : Read("--cacert", Authority) };
        if (Certificate is null)
        {
            return options;
        }

        return options.Nodes.All(node => node.Scheme == Uri.UriSchemeHttps)
            ? options with { ClientCertificateChain = Read("--cert", Certificate), ClientCertificate = ReadWithKey() }
            : throw new UsageException("With a client certificate, every address must begin with https://.");
    }

    private X509Certificate2 ReadWithKey()
    {
        try
        {
            var certificate = X509Certificate2.CreateFromPemFile(Certificate!, Key);
            if (certificate.NotAfter.ToUniversalTime() is var expiry && expiry < DateTime.UtcNow)
            {
                throw new UsageException($"The client certificate '{Certificate}' expired at {expiry:u}.");
            }

            // Windows cannot use a key for TLS that exists only in memory.
            return OperatingSystem.IsWindows()
                ? X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null)
                : certificate;
        }
        catch (Exception failure) when (IsOfFile(failure))
        {
            throw new UsageException(
                $"The certificate's private key cannot be read from '{Key ?? Certificate}': {failure.Message} "
                + "Name an unencrypted PEM file with --cert-key.");
        }
    }

    private static X509Certificate2Collection Read(string option, string path)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPemFile(path);
        }
        catch (Exception failure) when (IsOfFile(failure))
        {
            throw new UsageException($"'{path}' cannot be read: {failure.Message} Name another file with {option}.");
        }

        return certificates.Count > 0
            ? certificates
            : throw new UsageException($"'{path}' has no certificate in PEM form. Name another file with {option}.");
    }

    private static bool IsOfFile(Exception failure) =>
        failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException;
}
