using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Puts and linearizable gets by etcd's KV service (v3 API), on a connection that others share.</summary>
internal sealed class EtcdClient : IBenchConnection
{
    private static readonly TimeSpan BrokenPause = TimeSpan.FromMilliseconds(50);

    private readonly GrpcConnection _connection;
    private readonly GrpcRequest _put;
    private readonly GrpcRequest _range;
    private readonly GrpcCall _putting = new(_ => null);
    private readonly GrpcCall _getting = new(message => HasValue(message.Span) ? null : "no value");

    public EtcdClient(GrpcConnection connection, Uri address, byte[] value)
    {
        // PutRequest { bytes key = 1; bytes value = 2; } and RangeRequest { bytes key = 1; }: reads are linearizable unless they say otherwise.
        _connection = connection;
        byte[] key = [0x0a, BenchKey.Bytes, .. new byte[BenchKey.Bytes]];
        _put = new GrpcRequest(address, "/etcdserverpb.KV/Put", [.. key, .. ProtoFields.Bytes(2, value)]);
        _range = new GrpcRequest(address, "/etcdserverpb.KV/Range", key);
    }

    /// <summary>So many bytes at the value's end are new for each put.</summary>
    public int RandomBytes { get; init; }

    /// <inheritdoc />
    public ValueTask<string?> PutAsync(int key, CancellationToken cancellation)
    {
        Random.Shared.NextBytes(_put.Message[^RandomBytes..]);
        return CallAsync(_put, _putting, key);
    }

    /// <inheritdoc />
    public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) => CallAsync(_range, _getting, key);

    /// <summary>The connection belongs to whoever made it.</summary>
    public void Dispose()
    {
    }

    private ValueTask<string?> CallAsync(GrpcRequest request, GrpcCall call, int key)
    {
        if (!_connection.IsOpen)
        {
            return BrokenAsync();
        }

        BenchKey.Write(key, request.Message[2..]);
        return _connection.CallAsync(request, call);
    }

    private static async ValueTask<string?> BrokenAsync()
    {
        await Task.Delay(BrokenPause);
        return "connection";
    }

    /// <summary>RangeResponse { ResponseHeader header = 1; repeated KeyValue kvs = 2; ... }, in this order; a header is shorter than 128 bytes.</summary>
    private static bool HasValue(ReadOnlySpan<byte> response) =>
        response is [0x0a, < 128 and var header, ..] && response.Length > 2 + header && response[2 + header] == 0x12;
}
