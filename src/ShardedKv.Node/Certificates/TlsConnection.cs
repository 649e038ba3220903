using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace ShardedKv.Node.Certificates;

/// <summary>A connection after its handshake, as Kestrel and the requests see it.</summary>
internal sealed class TlsConnection(SslStream tls)
    : IDuplexPipe, ITlsConnectionFeature, ITlsApplicationProtocolFeature, IAsyncDisposable
{
    /// <summary>The most that a TLS record holds. Each buffer is encrypted and sent by itself.</summary>
    private const int RecordBytesMax = 16 * 1024;

    /// <summary>How long the end of a connection waits for a client that does not read.</summary>
    private static readonly TimeSpan ClosingTimeMax = TimeSpan.FromSeconds(1);

    private static readonly StreamPipeReaderOptions Reading = new(leaveOpen: true);
    private static readonly StreamPipeWriterOptions Writing = new(minimumBufferSize: RecordBytesMax, leaveOpen: true);

    public PipeReader Input { get; } = PipeReader.Create(tls, Reading);

    public PipeWriter Output { get; } = PipeWriter.Create(tls, Writing);

    /// <summary>Null unless the client presented a certificate, which the handshake has then verified.</summary>
    public X509Certificate2? ClientCertificate { get; set; } = tls.RemoteCertificate as X509Certificate2;

    public ReadOnlyMemory<byte> ApplicationProtocol { get; } = tls.NegotiatedApplicationProtocol.Protocol;

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ClientCertificate);

    public async ValueTask DisposeAsync()
    {
        await CloseAsync().WaitAsync(ClosingTimeMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ClientCertificate?.Dispose();
    }

    /// <summary>Without TLS's closing message, OpenSSL's clients report the end of a connection as an error.</summary>
    private async Task CloseAsync()
    {
        try
        {
            await Input.CompleteAsync().ConfigureAwait(false);
            await Output.CompleteAsync().ConfigureAwait(false);
            await tls.ShutdownAsync().ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The connection is broken, and closing its socket is all that is left to do.
        }
    }
}
