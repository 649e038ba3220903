using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>The numbers are in the log's format: RequestMessage.Kind.</summary>
internal enum RequestKind
{
    None = 0,
    Get = 1,
    Put = 2,
    Append = 3,
    Delete = 4,
    CompareAndSet = 5,
    PutHash = 6,
    CompareAndDelete = 7,
    Increment = 8,
    Batch = 9,
    Expire = 10,
    Scan = 11,
    Watch = 12,
    GetMany = 14,
    PutMany = 15,
    Transaction = 16,
    AcquireLock = 17,

    /// <summary>An AcquireLock that does not wait.</summary>
    TryLock = 18,
    RenewLock = 19,
    ReleaseLock = 20,
    GetLock = 21,
}

/// <summary>A request as slices of its bytes, without an object: what the apply path works on. The key's bounds are not yet
/// judged.</summary>
internal readonly struct RequestView(
    RequestKind kind, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, ConditionView condition, long expiresAfter, LockToken? holding)
{
    public RequestKind Kind { get; } = kind;

    public ReadOnlyMemory<byte> Key { get; } = key;

    public ReadOnlyMemory<byte> Value { get; } = value;

    /// <summary>The condition of a CompareAndSet or CompareAndDelete; no other kind has one.</summary>
    public ConditionView Condition { get; } = condition;

    /// <summary>As <see cref="ExpiryField"/>.</summary>
    public long ExpiresAfter { get; } = expiresAfter;

    /// <summary>As <see cref="KvRequest.Holding"/>.</summary>
    public LockToken? Holding { get; } = holding;

    public static RequestView Of(ReadOnlyMemory<byte> bytes)
    {
        var kind = 0L;
        ReadOnlyMemory<byte> key = default;
        ReadOnlyMemory<byte> value = default;
        var condition = 0L;
        var revision = 0L;
        ReadOnlyMemory<byte> expected = default;
        var expiresAfter = 0L;
        LockToken? holding = null;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    kind = reader.ReadNumber(type);
                    break;
                case 2:
                    key = reader.ReadBytes(type);
                    break;
                case 3:
                    value = reader.ReadBytes(type);
                    break;
                case ConditionView.KindField:
                    condition = reader.ReadNumber(type);
                    break;
                case ConditionView.RevisionField:
                    revision = reader.ReadNumber(type);
                    break;
                case ConditionView.ValueField:
                    expected = reader.ReadBytes(type);
                    break;
                case ExpiryField.Number:
                    expiresAfter = ExpiryField.Checked(reader.ReadNumber(type));
                    break;
                case LockCodec.HoldingField:
                    holding = LockCodec.ReadToken(reader.ReadBytes(type));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        if (kind is <= (long)RequestKind.None or > (long)RequestKind.Expire and < (long)RequestKind.Transaction or > (long)RequestKind.ReleaseLock)
        {
            throw new CoreFormatException($"unknown request kind {kind}");
        }

        if (IsOfLock((RequestKind)kind))
        {
            LockCodec.ReadHolder(value);
        }

        if (kind is (long)RequestKind.CompareAndSet or (long)RequestKind.CompareAndDelete
            && condition is <= (long)ConditionKind.None or > (long)ConditionKind.Present)
        {
            throw new CoreFormatException($"unknown condition kind {condition}");
        }

        return new RequestView(
            (RequestKind)kind, key, value, new ConditionView((ConditionKind)condition, revision, expected), expiresAfter, holding);
    }

    /// <summary>It can be one of several in a batch or a transaction.</summary>
    public static bool IsOperation(RequestView request) => request.Kind is not (RequestKind.Batch or RequestKind.Transaction) && !IsOfLock(request.Kind);

    /// <summary>It changes who has a lock.</summary>
    public static bool IsOfLock(RequestKind kind) => kind is >= RequestKind.AcquireLock and <= RequestKind.ReleaseLock;

    public KvRequest ToRequest()
    {
        if (!Keys.Key.TryOf(Key, out var key))
        {
            throw new CoreFormatException($"a request's key has an invalid length of {Key.Length} bytes");
        }

        return ToRequest(key) with { Holding = Holding };
    }

    private KvRequest ToRequest(Key key)
    {
        return Kind switch
        {
            RequestKind.AcquireLock or RequestKind.TryLock =>
                new AcquireLock(key, LockCodec.ReadHolder(Value), TimeSpan.FromMilliseconds(ExpiresAfter)) { Waits = Kind == RequestKind.AcquireLock },
            RequestKind.RenewLock => new RenewLock(key, LockCodec.ReadHolder(Value), TimeSpan.FromMilliseconds(ExpiresAfter)),
            RequestKind.ReleaseLock => new ReleaseLock(key, LockCodec.ReadHolder(Value)),
            RequestKind.Get => new Get(key),
            RequestKind.Put => new Put(key, Value) { ExpiresAfter = ExpiryField.ToTime(ExpiresAfter) },
            RequestKind.Append => new Append(key, Value),
            RequestKind.Delete => new Delete(key),
            RequestKind.CompareAndSet => new CompareAndSet(key, Condition.ToCondition(), Value) { ExpiresAfter = ExpiryField.ToTime(ExpiresAfter) },
            RequestKind.PutHash => new PutHash(key, Value),
            RequestKind.CompareAndDelete => new CompareAndDelete(key, Condition.ToCondition()),
            RequestKind.Batch when BatchCodec.TryRead(Value, out var operations) => new Batch([.. operations.Select(operation => operation.ToRequest())]),
            RequestKind.Transaction => TransactionCodec.Decode(key, Value),
            RequestKind.Increment when CounterText.TryRead(Value.Span, out var by) => new Increment(key, by),
            RequestKind.Expire => new Expire(key, ExpiryField.ToTime(ExpiresAfter)),
            _ => throw new CoreFormatException($"unknown request kind {Kind}"),
        };
    }
}
