using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>A request by itself, as it goes between nodes: RequestMessage in log.proto.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RequestCodec
{
    public static byte[] Encode(KvRequest request)
    {
        if (ManyCodec.Encode(request) is { } many)
        {
            return many;
        }

        var bytes = new byte[SizeOf(request)];
        var writer = new WireWriter(bytes);
        Write(ref writer, request);
        return bytes;
    }

    /// <summary>The key and value of the result are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">Not a request, or a kind that this program does not know.</exception>
    public static KvRequest Decode(ReadOnlyMemory<byte> bytes)
    {
        var request = DecodeByKind(bytes);
        return !request.IsWrite && FoundLockedField.Of(bytes) is { } time
            ? request with { FoundLockedAt = time }
            : request;
    }

    private static KvRequest DecodeByKind(ReadOnlyMemory<byte> bytes)
    {
        if ((ScanCodec.Decode(bytes) ?? ManyCodec.Decode(bytes) ?? LockCodec.Decode(bytes)) is { } other)
        {
            return other;
        }

        if (WatchCodec.Decode(bytes) is { } watch)
        {
            return watch;
        }

        var request = RequestView.Of(bytes).ToRequest();
        return request is Get get && ReadTierView.Of(bytes) is { Kind: not ReadTierKind.Linearizable } tier
            ? get with { Tier = tier.ToTier() }
            : request;
    }

    internal static int SizeOf(KvRequest request)
    {
        var operands = request.Operands;
        return WireWriter.SizeOfNumber((long)KindOf(request))
            + WireWriter.SizeOfBytes(request.Key.Memory.Length)
            + WireWriter.SizeOfBytes(
                request is Batch batch ? BatchCodec.SizeOf(batch) : ValueOf(request, operands).Length)
            + ConditionView.Of(operands.Condition).Size
            + ReadTierView.Of(request).Size
            + WireWriter.SizeOfNumber(ExpiryField.Of(operands.ExpiresAfter))
            + LockCodec.SizeOf(request.Holding)
            + (request is Scan scan ? ScanCodec.SizeOf(scan) : 0)
            + (request is Watch watch ? WatchCodec.SizeOf(watch) : 0);
    }

    internal static void Write(ref WireWriter writer, KvRequest request)
    {
        var operands = request.Operands;
        writer.Number(1, (long)KindOf(request));
        writer.Bytes(2, request.Key.Span);
        if (request is Batch batch)
        {
            writer.Message(3, BatchCodec.SizeOf(batch));
            BatchCodec.Write(ref writer, batch);
        }
        else
        {
            writer.Bytes(3, ValueOf(request, operands).Span);
        }

        ConditionView.Of(operands.Condition).Write(ref writer);
        ReadTierView.Of(request).Write(ref writer);
        writer.Number(ExpiryField.Number, ExpiryField.Of(operands.ExpiresAfter));
        LockCodec.Write(ref writer, request.Holding);
        if (request is Scan scan)
        {
            ScanCodec.Write(ref writer, scan);
        }
        else if (request is Watch watch)
        {
            WatchCodec.Write(ref writer, watch);
        }
    }

    /// <summary>Makes an object of a request that is in a log, without its fencing token.</summary>
    /// <exception cref="CoreFormatException">Its value is not what its kind needs.</exception>
    internal static KvRequest ToRequest(in RequestView view, Key key) => view.Kind switch
    {
        _ when view.Type.Create is { } create => create(key, OperandsOf(view)),
        RequestKind.AcquireLock or RequestKind.TryLock =>
            new AcquireLock(key, LockCodec.ReadHolder(view.Value), TimeSpan.FromMilliseconds(view.ExpiresAfter))
            {
                Waits = view.Kind == RequestKind.AcquireLock,
            },
        RequestKind.RenewLock =>
            new RenewLock(key, LockCodec.ReadHolder(view.Value), TimeSpan.FromMilliseconds(view.ExpiresAfter)),
        RequestKind.ReleaseLock => new ReleaseLock(key, LockCodec.ReadHolder(view.Value)),
        RequestKind.Batch when BatchCodec.TryRead(view.Value, out var operations) =>
            new Batch([.. operations.Select(operation => operation.ToRequest())]),
        RequestKind.Transaction => TransactionCodec.Decode(key, view.Value),
        _ => throw new CoreFormatException($"a malformed request of kind {view.Kind}"),
    };

    private static RequestKind KindOf(KvRequest request) => request.Type.Kind is var kind and not RequestKind.None
        ? kind
        : throw new ArgumentOutOfRangeException(nameof(request), request, "This request has an encoding of its own.");

    private static Operands OperandsOf(in RequestView view)
    {
        var number = 0L;
        if (view.Type.Has(OperandKinds.Number) && !CounterText.TryRead(view.Value.Span, out number))
        {
            throw new CoreFormatException($"a malformed request of kind {view.Kind}");
        }

        var condition = view.Type.Has(OperandKinds.Condition) ? view.Condition.ToCondition() : null;
        return new Operands(view.Value, condition, ExpiryField.ToTime(view.ExpiresAfter), number);
    }

    /// <summary>A number, a lock's holder and a transaction all travel in the field for the value.</summary>
    private static ReadOnlyMemory<byte> ValueOf(KvRequest request, in Operands operands) => request switch
    {
        _ when request.Type.Has(OperandKinds.Number) => CounterText.Of(operands.Number),
        _ when request.Type.Has(OperandKinds.Holder) => LockCodec.HolderOf(operands.Holder),
        Transaction transaction => TransactionCodec.Encode(TransactionCodec.StepOf(transaction)),
        TransactionStep step => TransactionCodec.Encode(step),
        GetLock { Turn: { } holder } => LockCodec.HolderOf(holder),
        _ => operands.Value,
    };
}
