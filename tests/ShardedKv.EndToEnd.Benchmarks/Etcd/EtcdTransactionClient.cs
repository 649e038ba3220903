using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>As <see cref="SkvTransactionForm"/>, by etcd's KV service.</summary>
internal sealed class EtcdTransactionClient : IBenchConnection
{
    private readonly GrpcConnection _connection;
    private readonly KeyPairs _pairs;
    private readonly GrpcRequest _fill;
    private readonly GrpcRequest _transaction;
    private readonly KeyPairs.Places _fillPlaces;
    private readonly KeyPairs.Places _transactionPlaces;
    private readonly GrpcCall _call = new(message => HasSucceeded(message.Span) ? null : "not done");

    public EtcdTransactionClient(GrpcConnection connection, Uri address, KeyPairs pairs, byte[] value)
    {
        // TxnRequest { repeated Compare compare = 1; repeated RequestOp success = 2; }
        // Compare { CompareResult result = 1; CompareTarget target = 2; bytes key = 3; int64 version = 4; }: GREATER is 1, VERSION 0. A key that is there has a version above 0.
        // RequestOp { PutRequest request_put = 2; }, PutRequest { bytes key = 1; bytes value = 2; }
        var (first, second) = pairs[0];
        byte[] compare = ProtoFields.Bytes(1, [.. ProtoFields.Number(1, 1), .. ProtoFields.Number(2, 0), .. ProtoFields.Bytes(3, first), .. ProtoFields.Number(4, 0)]);
        byte[] puts = [.. Put(first), .. Put(second)];
        _connection = connection;
        _pairs = pairs;
        _fill = new GrpcRequest(address, "/etcdserverpb.KV/Txn", puts);
        _fillPlaces = pairs.Find(_fill.Message);
        _transaction = new GrpcRequest(address, "/etcdserverpb.KV/Txn", [.. compare, .. puts]);
        _transactionPlaces = pairs.Find(_transaction.Message);

        byte[] Put(byte[] key) => ProtoFields.Bytes(2, ProtoFields.Bytes(2, [.. ProtoFields.Bytes(1, key), .. ProtoFields.Bytes(2, value)]));
    }

    /// <inheritdoc />
    public ValueTask<string?> PutAsync(int key, CancellationToken cancellation) => CallAsync(_fill, _fillPlaces, key);

    /// <inheritdoc />
    public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) => CallAsync(_transaction, _transactionPlaces, key);

    /// <summary>The connection belongs to whoever made it.</summary>
    public void Dispose()
    {
    }

    private ValueTask<string?> CallAsync(GrpcRequest request, KeyPairs.Places places, int key)
    {
        _pairs.Write(key, places, request.Message);
        return _connection.CallAsync(request, _call);
    }

    /// <summary>TxnResponse { ResponseHeader header = 1; bool succeeded = 2; ... }, in this order; a header is shorter than 128 bytes.</summary>
    private static bool HasSucceeded(ReadOnlySpan<byte> response) =>
        response is [0x0a, < 128 and var header, ..] && response.Length > 2 + header && response[2 + header] == 0x10;
}
