using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Raw;

/// <summary>Requests to this store.</summary>
internal sealed class SkvForm : IRequestForm
{
    private const string Path = "/v1/kv/";
    private static readonly string KeyPlace = new('0', BenchKey.Bytes);

    private readonly byte[] _put;
    private readonly byte[] _get;
    private readonly int _pathLength;

    /// <param name="headers">Lines for every request, without the last one's end.</param>
    public SkvForm(Uri address, byte[] value, string headers = "")
    {
        _pathLength = HttpRequestText.PrefixOf(address).Length + Path.Length;
        _put = HttpRequestText.Of("PUT", address, Path + KeyPlace, value, headers);
        _get = HttpRequestText.Of("GET", address, Path + KeyPlace, [], headers);
    }

    /// <inheritdoc />
    public ReadOnlyMemory<byte> Put(int key) => With(_put, "PUT ", key);

    /// <inheritdoc />
    public ReadOnlyMemory<byte> Get(int key) => With(_get, "GET ", key);

    /// <inheritdoc />
    public bool HasValue(in HttpResponse response) => response.Status == 200;

    /// <summary>An application's fallback page answers 200.</summary>
    public bool IsWritten(in HttpResponse response) => response.Status == 204;

    private byte[] With(byte[] request, string method, int key)
    {
        BenchKey.Write(key, request.AsSpan(method.Length + _pathLength));
        return request;
    }
}
