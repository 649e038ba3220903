using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using ShardedKv.Actors.Certificates;
using ShardedKv.Node.Admission;

namespace ShardedKv.Node.Certificates;

/// <summary>The connection middleware that tells TLS from plain HTTP and carries out the handshake.</summary>
/// <remarks>Kestrel's own middleware needs a host's services, and serves no plain HTTP on its port.</remarks>
internal sealed class TlsTransport(HttpsHandshakes https, ConnectionDelegate next)
{
    public async Task ServeAsync(ConnectionContext connection)
    {
        var client = connection.Features.GetRequiredFeature<ClientConnection>();
        var plain = connection.Transport;
        await using var tls = new SslStream(new TransportStream(plain, client));
        if (!await TryOpenAsync(connection, client, tls).ConfigureAwait(false))
        {
            return;
        }

        if (!tls.IsAuthenticated)
        {
            await next(connection).ConfigureAwait(false);
            return;
        }

        await using var secured = new TlsConnection(tls);
        connection.Features.Set<ITlsConnectionFeature>(secured);
        connection.Features.Set<ITlsApplicationProtocolFeature>(secured);
        client.FinishHandshake(isMultiplexed: tls.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2);
        connection.Transport = secured;
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            connection.Transport = plain;
        }
    }

    /// <returns>Whether the connection is to be served, with or without TLS.</returns>
    private async Task<bool> TryOpenAsync(ConnectionContext connection, ClientConnection client, SslStream tls)
    {
        var stopping = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>()
            .ConnectionClosedRequested;
        using var place = https.Gate.Enter(connection.RemoteEndPoint, client.Close);
        try
        {
            var input = connection.Transport.Input;
            client.IsReading = true;
            var first = (await input.ReadAsync(stopping).ConfigureAwait(false)).Buffer;
            client.IsReading = false;
            var (isEmpty, isTls) = (first.IsEmpty, TlsOpening.Matches(first.FirstSpan));
            input.AdvanceTo(first.Start);
            if (isTls)
            {
                await https.AcceptAsync(tls, stopping).ConfigureAwait(false);
                return true;
            }

            if (isEmpty || https.Settings.AllowsPlaintext)
            {
                return !isEmpty;
            }

            https.Failures.Warning($"Refused plain HTTP from {connection.RemoteEndPoint} on the HTTPS port.");
            client.IsReading = true;
            await PlaintextRefusal.SendAsync(connection.Transport, stopping).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is AuthenticationException or CryptographicException)
        {
            https.Failures.Warning(
                $"The HTTPS handshake with {connection.RemoteEndPoint} failed: {refused.GetBaseException().Message}");
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The client has left or was disconnected, or the node is stopping.
        }

        return false;
    }
}
