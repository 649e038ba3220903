using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Client.Certificates;

/// <summary>Turns the client's certificate options into the settings of a TLS connection.</summary>
internal static class ClientTls
{
    /// <param name="options">Null trusts the system's authorities, and presents no certificate.</param>
    public static SslClientAuthenticationOptions Of(KvClientOptions? options)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options?.TrustedAuthorities is { } authorities)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
        }

        if (options?.ClientCertificate is { } certificate)
        {
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(
                certificate, options.ClientCertificateChain ?? options.TrustedAuthorities, offline: true);
        }

        return tls;
    }
}
