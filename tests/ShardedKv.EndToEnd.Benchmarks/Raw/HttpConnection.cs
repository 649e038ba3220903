using System.Net.Security;
using System.Net.Sockets;

namespace ShardedKv.EndToEnd.Benchmarks.Raw;

/// <summary>One keep-alive TCP connection that sends whole requests and reads one response at a time.</summary>
/// <remarks>
/// The benchmarks share the machine with the store, so their own cost lowers the figures that they report.
/// HttpClient needs about a third more processor time for each request. On two cores, with 64 clients and one node, it
/// reports 10 to 15 % fewer requests per second.
/// </remarks>
internal sealed class HttpConnection : IDisposable
{
    /// <summary>A value of 1 MiB in base64 within JSON fits; anything larger is refused.</summary>
    private const int ResponseBytesMax = 16 * 1024 * 1024;

    private readonly Socket _socket;
    private SslStream? _tls;
    private byte[] _buffer = new byte[8 * 1024];

    private HttpConnection(Socket socket) => _socket = socket;

    /// <summary>False once the server has closed, or said that it will.</summary>
    public bool IsOpen { get; private set; } = true;

    public static Task<HttpConnection> ConnectAsync(Uri address, CancellationToken cancellation) =>
        ConnectAsync(address, tls: null, cancellation);

    /// <param name="tls">The certificates for an https address. Null trusts the system's authorities.</param>
    public static async Task<HttpConnection> ConnectAsync(
        Uri address, SslClientAuthenticationOptions? tls, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var connection = new HttpConnection(socket);
        try
        {
            await socket.ConnectAsync(address.DnsSafeHost, address.Port, cancellation).ConfigureAwait(false);
            if (address.Scheme == Uri.UriSchemeHttps)
            {
                connection._tls = new SslStream(new DirectStream(socket));
                var options = new SslClientAuthenticationOptions
                {
                    TargetHost = address.IdnHost,
                    CertificateChainPolicy = tls?.CertificateChainPolicy?.Clone(),
                    ClientCertificateContext = tls?.ClientCertificateContext,
                };
                await connection._tls.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends a whole request and reads its response.</summary>
    /// <exception cref="SocketException">The connection broke.</exception>
    /// <exception cref="IOException">The connection broke, and has TLS.</exception>
    /// <exception cref="HttpFormatException">The answer is not HTTP, too large, or cut off.</exception>
    public async ValueTask<HttpResponse> SendAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (_tls is not null)
        {
            await _tls.WriteAsync(request, cancellation).ConfigureAwait(false);
        }
        else
        {
            for (var sent = 0; sent < request.Length;)
            {
                sent += await _socket.SendAsync(request[sent..], SocketFlags.None, cancellation).ConfigureAwait(false);
            }
        }

        return await ReadAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public void Dispose()
    {
        IsOpen = false;
        _tls?.Dispose();
        _socket.Dispose();
    }

    private ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _tls is not null
            ? _tls.ReadAsync(buffer, cancellation)
            : _socket.ReceiveAsync(buffer, SocketFlags.None, cancellation);

    private async ValueTask<HttpResponse> ReadAsync(CancellationToken cancellation)
    {
        var filled = 0;
        ResponseHead head;
        while (true)
        {
            if (!ResponseHead.TryParse(_buffer.AsSpan(0, filled), out head))
            {
                filled = await FillAsync(filled, cancellation).ConfigureAwait(false);
                continue;
            }

            if (head.Status >= 200)
            {
                break;
            }

            // An interim answer (100 Continue) precedes the real one.
            _buffer.AsSpan(head.HeadBytes, filled - head.HeadBytes).CopyTo(_buffer);
            filled -= head.HeadBytes;
        }

        IsOpen = !head.Close;
        var length = head.EndsWithConnection
            ? await ReadToEndAsync(filled, cancellation).ConfigureAwait(false) - head.HeadBytes
            : head.Chunked
                ? await ReadChunkedAsync(head.HeadBytes, filled, cancellation).ConfigureAwait(false)
                : await ReadAnnouncedAsync(head, filled, cancellation).ConfigureAwait(false);
        return new HttpResponse(head.Status, _buffer.AsMemory(head.HeadBytes, length));
    }

    private async ValueTask<int> ReadAnnouncedAsync(ResponseHead head, int filled, CancellationToken cancellation)
    {
        if (head.AnnouncedBytes > ResponseBytesMax)
        {
            throw new HttpFormatException(
                $"The response announces {head.AnnouncedBytes} bytes; the limit is {ResponseBytesMax}.");
        }

        var end = head.HeadBytes + (int)head.AnnouncedBytes;
        while (filled < end)
        {
            filled = await FillAsync(filled, cancellation).ConfigureAwait(false);
        }

        return filled == end
            ? (int)head.AnnouncedBytes
            : throw new HttpFormatException("The server sent more than one response.");
    }

    private async ValueTask<int> ReadChunkedAsync(int headBytes, int filled, CancellationToken cancellation)
    {
        int joined;
        while (!ChunkedBody.TryJoin(_buffer.AsSpan(headBytes, filled - headBytes), out joined, out _))
        {
            filled = await FillAsync(filled, cancellation).ConfigureAwait(false);
        }

        return joined;
    }

    private async ValueTask<int> ReadToEndAsync(int filled, CancellationToken cancellation)
    {
        IsOpen = false;
        while (true)
        {
            Grow(filled);
            var read = await ReceiveAsync(_buffer.AsMemory(filled), cancellation).ConfigureAwait(false);
            if (read == 0)
            {
                return filled;
            }

            filled += read;
        }
    }

    /// <returns>How much of the buffer is filled now; more than before.</returns>
    private async ValueTask<int> FillAsync(int filled, CancellationToken cancellation)
    {
        Grow(filled);
        var read = await ReceiveAsync(_buffer.AsMemory(filled), cancellation).ConfigureAwait(false);
        if (read > 0)
        {
            return filled + read;
        }

        IsOpen = false;
        throw new HttpFormatException("The connection was closed before the answer was complete.");
    }

    private void Grow(int filled)
    {
        if (filled < _buffer.Length)
        {
            return;
        }

        if (_buffer.Length >= ResponseBytesMax)
        {
            throw new HttpFormatException($"The answer is longer than {ResponseBytesMax} bytes.");
        }

        Array.Resize(ref _buffer, _buffer.Length * 2);
    }

    /// <summary>SslStream reads zero bytes before each record, to wait without a buffer. This saves that system call.
    /// </summary>
    private sealed class DirectStream(Socket socket) : NetworkStream(socket)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            buffer.IsEmpty ? new(0) : base.ReadAsync(buffer, cancellationToken);
    }
}
