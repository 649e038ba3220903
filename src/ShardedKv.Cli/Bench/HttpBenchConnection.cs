using System.Net;
using System.Net.Security;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Certificates;

namespace ShardedKv.Cli.Bench;

/// <summary>Calls this store, or etcd's HTTP gateway (v3 API), on a connection of its own.</summary>
internal sealed class HttpBenchConnection : IBenchConnection
{
    /// <summary>A value of 1 MiB fits, also in base64 within JSON.</summary>
    private const int ResponseBytesMax = 16 * 1024 * 1024;

    private static readonly TimeSpan ConnectPause = TimeSpan.FromMilliseconds(50);

    private readonly HttpClient _http;
    private readonly string _address;
    private readonly byte[] _value;

    /// <summary>The value in base64, or null if the target is this store.</summary>
    private readonly string? _etcdValue;

    /// <param name="tls">What <see cref="ClientTls"/> has made of the options.</param>
    public HttpBenchConnection(
        Uri address, byte[] value, KvClientOptions options, SslClientAuthenticationOptions tls, bool isEtcd)
    {
        (_address, _value) = (address.AbsoluteUri.TrimEnd('/'), value);
        _etcdValue = isEtcd ? Convert.ToBase64String(value) : null;
        var handler = new SocketsHttpHandler
        {
            SslOptions = tls,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
        };
        _http = new(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = ResponseBytesMax };
        foreach (var (name, text) in options.Headers)
        {
            _http.DefaultRequestHeaders.TryAddWithoutValidation(name, text);
        }

        if (options.Credentials?.FixedToken is { } token)
        {
            _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        }
    }

    /// <remarks>An application's fallback page answers 200, and this store 204.</remarks>
    public ValueTask<string?> PutAsync(int key, CancellationToken cancellation) => _etcdValue is null
        ? TryAsync(
            new(HttpMethod.Put, UrlOf(key)) { Content = new ByteArrayContent(_value) },
            (status, _) => status == HttpStatusCode.NoContent ? null : "not the store's answer", cancellation)
        : TryAsync(ToEtcd("put", key, $",\"value\":\"{_etcdValue}\""), (_, _) => null, cancellation);

    /// <remarks>Reads are linearizable in both stores, as by default.</remarks>
    public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) => _etcdValue is null
        ? TryAsync(
            new(HttpMethod.Get, UrlOf(key)), (status, _) => status == HttpStatusCode.OK ? null : "no value",
            cancellation)
        : TryAsync(
            ToEtcd("range", key, ""), (_, body) => body.AsSpan().IndexOf("\"kvs\""u8) >= 0 ? null : "no value",
            cancellation);

    public void Dispose() => _http.Dispose();

    private static byte[] KeyOf(int number)
    {
        var key = new byte[BenchKey.Bytes];
        BenchKey.Write(number, key);
        return key;
    }

    private string UrlOf(int key) => $"{_address}/v1/kv/{Encoding.ASCII.GetString(KeyOf(key))}";

    private HttpRequestMessage ToEtcd(string call, int key, string rest) =>
        new(HttpMethod.Post, $"{_address}/v3/kv/{call}")
        {
            Content = new StringContent(
                $"{{\"key\":\"{Convert.ToBase64String(KeyOf(key))}\"{rest}}}", null, "application/json"),
        };

    /// <param name="errorOf">Judges a response whose status is a success.</param>
    private async ValueTask<string?> TryAsync(
        HttpRequestMessage request, Func<HttpStatusCode, byte[], string?> errorOf, CancellationToken cancellation)
    {
        try
        {
            using var response = await _http.SendAsync(request, cancellation).ConfigureAwait(false);
            var status = response.StatusCode;
            if (status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            {
                // Going on would measure nothing, and would flood the node's audit log.
                throw new UsageException(
                    $"{_address} refused the request with status {(int)status}. Run 'skv login' or set SKV_TOKEN, "
                    + "as a user who may read and write the prefix 'bench-'.",
                    ExitCode.Refused);
            }

            return response.IsSuccessStatusCode
                ? errorOf(status, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false))
                : $"{(int)status}";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            await Task.Delay(ConnectPause, CancellationToken.None).ConfigureAwait(false);
            return failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                ? "TLS"
                : "connection";
        }
        finally
        {
            request.Dispose();
        }
    }
}
