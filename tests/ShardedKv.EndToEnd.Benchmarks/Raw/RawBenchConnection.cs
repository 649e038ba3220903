using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ShardedKv.Cli.Bench;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.EndToEnd.Benchmarks.Raw;

/// <summary>Over HTTP/1.1, on a connection of its own that is opened again when it broke.</summary>
/// <param name="tls">The certificates for an https address. Null trusts the system's authorities.</param>
internal sealed class RawBenchConnection(Uri address, IRequestForm form, SslClientAuthenticationOptions? tls = null)
    : IBenchConnection
{
    private static readonly TimeSpan ConnectPause = TimeSpan.FromMilliseconds(50);

    private HttpConnection? _connection;

    /// <inheritdoc />
    public ValueTask<string?> PutAsync(int key, CancellationToken cancellation) =>
        TryAsync(form.Put(key), false, cancellation);

    /// <inheritdoc />
    public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) =>
        TryAsync(form.Get(key), true, cancellation);

    /// <inheritdoc />
    public void Dispose() => _connection?.Dispose();

    private async ValueTask<string?> TryAsync(ReadOnlyMemory<byte> request, bool get, CancellationToken cancellation)
    {
        try
        {
            if (_connection is not { IsOpen: true })
            {
                _connection?.Dispose();
                _connection = await HttpConnection.ConnectAsync(address, tls, cancellation).ConfigureAwait(false);
            }

            var response = await _connection.SendAsync(request, cancellation).ConfigureAwait(false);
            if (response.Status is 401 or 403)
            {
                // Going on would measure nothing, and would flood the node's audit log.
                throw new UsageException(
                    $"{address} refused the request with status {response.Status}. Run 'skv login' or set SKV_TOKEN, "
                    + "as a user who may read and write the prefix 'bench-'.",
                    ExitCode.Refused);
            }

            return !response.IsSuccess ? response.Status.ToString()
                : get ? (form.HasValue(response) ? null : "no value")
                : form.IsWritten(response) ? null
                : "not the store's answer";
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException
            or HttpFormatException or OperationCanceledException)
        {
            _connection?.Dispose();
            await Task.Delay(ConnectPause, CancellationToken.None).ConfigureAwait(false);
            return failure is AuthenticationException ? "TLS" : "connection";
        }
    }
}
