using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace ShardedKv.Actors.Certificates;

/// <summary>Makes a connection between two nodes a TLS one. Both show a certificate of the authority, or it ends.</summary>
/// <param name="welcomes">Whether the accepting end confirms the handshake. Akka.Remote does not.</param>
internal sealed class LinkTls(CertificateFiles files, bool checksHostNames, bool welcomes = true)
{
    /// <summary>Sent by the accepting end once the connecting one is let in: with TLS 1.3 that end is done before anybody has looked at its own certificate.</summary>
    private static readonly byte[] _welcome = [1];

    public const SslProtocols Versions = SslProtocols.Tls12 | SslProtocols.Tls13;

    public CertificateFiles Files => files;

    public TlsMode Mode { get; init; } = TlsMode.Require;

    /// <summary>Whether this node begins its own connections with TLS.</summary>
    public bool IsDialled => Mode != TlsMode.Accept;

    /// <summary>Whether an incoming connection has to go through <see cref="AcceptAsync"/>.</summary>
    public async Task<bool> AppliesToAsync(Socket incoming, CancellationToken cancellation) =>
        Mode == TlsMode.Require || await TlsOpening.ArrivesAtAsync(incoming, cancellation).ConfigureAwait(false);

    /// <exception cref="AuthenticationException">Who connects is no node, or does not speak TLS.</exception>
    /// <exception cref="IOException">It went away.</exception>
    public Task<SslStream> AcceptAsync(Stream connection, CancellationToken cancellation) => ShakeHandsAsync(connection, async (tls, check) =>
    {
        var certificate = files.Current;
        await tls.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = certificate.Shown,
                ClientCertificateRequired = true,
                CertificateChainPolicy = certificate.Authorities.Policy(),
                RemoteCertificateValidationCallback = check,
                EnabledSslProtocols = Versions,
                AllowRenegotiation = false,
                AllowTlsResume = false,
            },
            cancellation).ConfigureAwait(false);
        if (welcomes)
        {
            await tls.WriteAsync(_welcome, cancellation).ConfigureAwait(false);
        }
    });

    /// <param name="host">As it is connected to.</param>
    /// <exception cref="AuthenticationException">The other end is no node, does not speak TLS, or does not let this one in.</exception>
    /// <exception cref="IOException">It went away.</exception>
    public Task<SslStream> ConnectAsync(Stream connection, string host, CancellationToken cancellation) => ShakeHandsAsync(connection, async (tls, check) =>
    {
        var certificate = files.Current;
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                ClientCertificateContext = certificate.Shown,
                CertificateChainPolicy = certificate.Authorities.Policy(),
                RemoteCertificateValidationCallback = check,
                EnabledSslProtocols = Versions,
                AllowRenegotiation = false,
                AllowTlsResume = false,
            },
            cancellation).ConfigureAwait(false);
        if (welcomes && !await IsWelcomeAsync(tls, cancellation).ConfigureAwait(false))
        {
            throw new AuthenticationException("it rejected this node; see its log for the reason");
        }
    });

    private static async Task<bool> IsWelcomeAsync(SslStream tls, CancellationToken cancellation)
    {
        var answer = new byte[1];
        try
        {
            return await tls.ReadAsync(answer, cancellation).ConfigureAwait(false) == 1 && answer[0] == _welcome[0];
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task<SslStream> ShakeHandsAsync(Stream connection, Func<SslStream, RemoteCertificateValidationCallback, Task> shake)
    {
        string? refusal = null;
        var tls = new SslStream(connection, leaveInnerStreamOpen: false);
        try
        {
            await shake(tls, (_, certificate, chain, errors) =>
            {
                var trust = files.Current.Authorities;
                refusal = PeerCertificate.Refusal(certificate, chain, errors, checksHostNames, trust);
                return refusal is null;
            }).ConfigureAwait(false);
            return tls;
        }
        catch (Exception failure)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            if (refusal is not null)
            {
                throw new AuthenticationException(refusal, failure);
            }

            throw;
        }
    }
}
