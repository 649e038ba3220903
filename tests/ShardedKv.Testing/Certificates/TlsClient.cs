using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Testing.Certificates;

/// <summary>A client's side of TLS with a test's own authority.</summary>
public static class TlsClient
{
    /// <param name="authority">The only authority that the client trusts, as PEM.</param>
    /// <param name="own">Null if the client presents no certificate.</param>
    public static SslClientAuthenticationOptions Options(string authority, X509Certificate2? own = null) => new()
    {
        TargetHost = "127.0.0.1",
        AllowTlsResume = false,
        ClientCertificateContext = own is null ? null : SslStreamCertificateContext.Create(own, null, offline: true),
        CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(authority) },
        },
    };

    /// <inheritdoc cref="Options"/>
    public static SocketsHttpHandler Handler(string authority, X509Certificate2? own = null) =>
        new() { AllowAutoRedirect = false, UseProxy = false, SslOptions = Options(authority, own) };
}
