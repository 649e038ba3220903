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

    internal static int SizeOf(KvRequest request) =>
        WireWriter.SizeOfNumber((long)KindOf(request))
        + WireWriter.SizeOfBytes(request.Key.Memory.Length)
        + WireWriter.SizeOfBytes(request is Batch batch ? BatchCodec.SizeOf(batch) : ValueOf(request).Length)
        + ConditionView.Of(request).Size
        + ReadTierView.Of(request).Size
        + WireWriter.SizeOfNumber(ExpiryField.Of(request))
        + LockCodec.SizeOf(request.Holding)
        + (request is Scan scan ? ScanCodec.SizeOf(scan) : 0)
        + (request is Watch watch ? WatchCodec.SizeOf(watch) : 0);

    internal static void Write(ref WireWriter writer, KvRequest request)
    {
        writer.Number(1, (long)KindOf(request));
        writer.Bytes(2, request.Key.Span);
        if (request is Batch batch)
        {
            writer.Message(3, BatchCodec.SizeOf(batch));
            BatchCodec.Write(ref writer, batch);
        }
        else
        {
            writer.Bytes(3, ValueOf(request).Span);
        }

        ConditionView.Of(request).Write(ref writer);
        ReadTierView.Of(request).Write(ref writer);
        writer.Number(ExpiryField.Number, ExpiryField.Of(request));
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

    internal static RequestKind KindOf(KvRequest request) => request switch
    {
        Get => RequestKind.Get,
        Put => RequestKind.Put,
        Append => RequestKind.Append,
        Delete => RequestKind.Delete,
        CompareAndSet => RequestKind.CompareAndSet,
        PutHash => RequestKind.PutHash,
        CompareAndDelete => RequestKind.CompareAndDelete,
        Scan => RequestKind.Scan,
        Watch => RequestKind.Watch,
        Increment => RequestKind.Increment,
        Expire => RequestKind.Expire,
        Batch => RequestKind.Batch,
        Transaction or TransactionStep => RequestKind.Transaction,
        AcquireLock acquire => acquire.Waits ? RequestKind.AcquireLock : RequestKind.TryLock,
        RenewLock => RequestKind.RenewLock,
        ReleaseLock => RequestKind.ReleaseLock,
        GetLock => RequestKind.GetLock,
        _ => throw new ArgumentOutOfRangeException(nameof(request), request, "unknown request type"),
    };

    private static ReadOnlyMemory<byte> ValueOf(KvRequest request) => request switch
    {
        Put put => put.Value,
        Append append => append.Value,
        CompareAndSet set => set.Value,
        PutHash put => put.Value,
        Increment increment => CounterText.Of(increment.By),
        Transaction transaction => TransactionCodec.Encode(TransactionCodec.StepOf(transaction)),
        TransactionStep step => TransactionCodec.Encode(step),
        AcquireLock acquire => LockCodec.HolderOf(acquire.Holder),
        RenewLock renew => LockCodec.HolderOf(renew.Holder),
        ReleaseLock release => LockCodec.HolderOf(release.Holder),
        GetLock { Turn: { } holder } => LockCodec.HolderOf(holder),
        _ => default,
    };
}
