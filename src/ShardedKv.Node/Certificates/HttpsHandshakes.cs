using System.Net.Security;
using System.Security.Authentication;
using Akka.Event;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;

namespace ShardedKv.Node.Certificates;

/// <summary>Decides what a node presents in HTTPS handshakes and whom it trusts, by the current files.</summary>
/// <exception cref="Actors.Settings.SettingsException">The files cannot be used.</exception>
internal sealed class HttpsHandshakes(HttpTlsSettings settings, ILoggingAdapter log, TimeProvider? clock = null)
{
    /// <summary>Far more than between nodes, because all clients of a stopped node arrive at once.</summary>
    public const int HandshakesMax = 1_024;

    public HttpTlsSettings Settings => settings;

    public CertificateFiles Files { get; } = new(settings.Files, log, clock);

    public HandshakeGate Gate { get; } = new("HTTPS", new SparseLog(log), clock) { Limit = HandshakesMax, Advice = "" };

    public SparseLog Failures { get; } = new(log);

    /// <summary>If this returns and the stream has a remote certificate, that certificate is verified.</summary>
    /// <exception cref="AuthenticationException">One end has refused the other.</exception>
    /// <exception cref="IOException">The client has left.</exception>
    public async Task AcceptAsync(SslStream tls, CancellationToken cancellation)
    {
        var current = Files.Current;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = current.Shown,
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
            EnabledSslProtocols = LinkTls.Versions,
            AllowRenegotiation = false,
        };
        string? refusal = null;
        if (settings.ClientCertificates != ClientCertificateRule.Off)
        {
            var trust = current.Authorities.For(CertificatePurpose.HttpsClient);
            options.ClientCertificateRequired = true;
            options.CertificateChainPolicy = trust.Policy();

            // A resumed session lacks the intermediate certificates that the client sent the first time.
            options.AllowTlsResume = false;
            options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                var isExcused = certificate is null && settings.ClientCertificates == ClientCertificateRule.Optional;
                refusal = isExcused
                    ? null
                    : PeerCertificate.Refusal(certificate, chain, errors, checksHostNames: false, trust);
                return refusal is null;
            };
        }

        try
        {
            await tls.AuthenticateAsServerAsync(options, cancellation).ConfigureAwait(false);
        }
        catch (AuthenticationException) when (refusal is not null)
        {
            throw new AuthenticationException(refusal);
        }
    }

    /// <summary>The options for a request to another node, whose host name is always checked.</summary>
    /// <remarks>
    /// Other nodes are expected to have their certificates from the same source as this one. If that is not the
    /// configured authority, which may be meant for clients alone, the system's authorities decide.
    /// </remarks>
    public SslClientAuthenticationOptions ToOtherNode()
    {
        var current = Files.Current;
        var isAsked = settings.ClientCertificates == ClientCertificateRule.Required;
        var options = new SslClientAuthenticationOptions
        {
            ClientCertificateContext = isAsked ? current.Shown : null,
            EnabledSslProtocols = LinkTls.Versions,
            AllowTlsResume = false,
        };
        if (current.IsOfAuthority)
        {
            options.CertificateChainPolicy = current.Authorities.Policy();
            options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                PeerCertificate.Refusal(certificate, chain, errors, checksHostNames: true, current.Authorities) is null;
        }

        return options;
    }
}
