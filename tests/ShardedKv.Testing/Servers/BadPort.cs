using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Testing.Servers;

/// <summary>A loopback port that accepts connections and closes them, as a forwarder without a target does.</summary>
public sealed class BadPort : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TcpListener _listener;
    private readonly SemaphoreSlim _closed = new(0);

    /// <param name="certificate">Shown in a TLS handshake before the connection is closed; null: there is none.</param>
    public BadPort(int port = 0, X509Certificate2? certificate = null)
    {
        _listener = new TcpListener(IPAddress.Loopback, port);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptAsync(certificate);
    }

    public int Port { get; }

    /// <summary>Waits for so many more connections. A process that its first failure stops makes only one.</summary>
    public async Task DialledAsync(int times)
    {
        for (var dialled = 0; dialled < times; dialled++)
        {
            Assert.True(await _closed.WaitAsync(Patience), $"The port was dialled {dialled} of {times} times.");
        }
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(X509Certificate2? certificate)
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            if (certificate is not null)
            {
                await ShakeHandsAsync(client, certificate);
            }

            _closed.Release();
        }
    }

    private static async Task ShakeHandsAsync(TcpClient client, X509Certificate2 certificate)
    {
        try
        {
            await using var tls = new SslStream(client.GetStream());
            await tls.AuthenticateAsServerAsync(certificate);
        }
        catch (Exception refused) when (refused is IOException or AuthenticationException)
        {
            // The other end is right to refuse it.
        }
    }
}
