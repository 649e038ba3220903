using Google.Protobuf;
using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>As <see cref="SkvLockClient"/>, by etcd's lock service, with a lease of its own.</summary>
/// <remarks>Who waits hears of the release up to 100 ms later: etcd looks that often after watches that begin in the past, as those of its lock service do.</remarks>
internal sealed class EtcdLockClient : IBenchConnection
{
    /// <summary>Longer than a run can be, so that nobody has to keep the lease alive.</summary>
    private const int LeaseSeconds = 3 * 60 * 60;

    private readonly GrpcConnection _connection;
    private readonly Uri _address;
    private readonly GrpcCall _granting;
    private readonly GrpcCall _locking;
    private readonly GrpcCall _unlocking = new(_ => null);
    private long _lease;
    private GrpcRequest? _lock;
    private GrpcRequest? _unlock;

    public EtcdLockClient(GrpcConnection connection, Uri address)
    {
        (_connection, _address) = (connection, address);
        _granting = new GrpcCall(TakeLease);
        _locking = new GrpcCall(TakeKey);
    }

    /// <inheritdoc />
    public async ValueTask<string?> PutAsync(int key, CancellationToken cancellation)
    {
        // LeaseGrantRequest { int64 TTL = 1; } and LockRequest { bytes name = 1; int64 lease = 2; }
        if (_lock is null)
        {
            if (await _connection.CallAsync(new GrpcRequest(_address, "/etcdserverpb.Lease/LeaseGrant", ProtoFields.Number(1, LeaseSeconds)), _granting) is { } refused)
            {
                return refused;
            }

            _lock = new GrpcRequest(_address, "/v3lockpb.Lock/Lock", [.. ProtoFields.Bytes(1, "bench"u8), .. ProtoFields.Number(2, _lease)]);
        }

        return await _connection.CallAsync(_lock, _locking) ?? await _connection.CallAsync(_unlock!, _unlocking);
    }

    /// <summary>A lock is acquired and released, which is its put; there is nothing to get, and the comparison never asks.</summary>
    public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) => throw new NotSupportedException();

    /// <summary>The connection belongs to whoever made it.</summary>
    public void Dispose()
    {
    }

    /// <summary>LeaseGrantResponse { int64 ID = 2; }</summary>
    private string? TakeLease(ReadOnlyMemory<byte> response)
    {
        var reader = new CodedInputStream(response.ToArray());
        while (reader.ReadTag() is var tag and not 0)
        {
            if (WireFormat.GetTagFieldNumber(tag) == 2)
            {
                _lease = reader.ReadInt64();
                return null;
            }

            reader.SkipLastField();
        }

        return "no lease";
    }

    /// <summary>LockResponse { bytes key = 2; }, which is UnlockRequest { bytes key = 1; } later; the same for each lock under a lease.</summary>
    private string? TakeKey(ReadOnlyMemory<byte> response)
    {
        if (_unlock is not null)
        {
            return null;
        }

        var reader = new CodedInputStream(response.ToArray());
        while (reader.ReadTag() is var tag and not 0)
        {
            if (WireFormat.GetTagFieldNumber(tag) == 2)
            {
                _unlock = new GrpcRequest(_address, "/v3lockpb.Lock/Unlock", ProtoFields.Bytes(1, reader.ReadBytes().Span));
                return null;
            }

            reader.SkipLastField();
        }

        return "no key";
    }
}
