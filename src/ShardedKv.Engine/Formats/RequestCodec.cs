using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Formats;

/// <summary>Encodes and decodes the requests that nodes send to each other, as <c>RequestMessage</c> of
/// log.proto.</summary>
internal static class RequestCodec
{
    public static byte[] Encode(KvRequest request) => request switch
    {
        RetriedRead retried => FoundLockedField.AddTo(Encode(retried.Read), retried.FoundLockedAt),
        { Type.IsOperation: true } => EncodeFields(request),
        GetMany get => ManyCodec.Encode(get.Keys, 0, ReadTierView.Of(get)),
        GetShardKeys get => ManyCodec.Encode(get.Keys, get.BytesMax, ReadTierView.Of(get)),
        PutMany put => ManyCodec.Encode(put),
        Scan scan => ScanCodec.AddTo(EncodeFields(scan), scan, null, 0, []),
        ScanShard part => ScanCodec.AddTo(EncodeFields(part), part.Scan, part.Shard, part.BytesMax, part.Others),
        Lookup lookup => WithValue(lookup, LookupCodec.Encode(lookup).Written),
        LookupShards part => WithValue(part, part.Encode()),
        CheckReads check => WithValue(check, check.Encode()),
        Watch watch => WatchCodec.AddTo(EncodeFields(watch), watch.Range, null, watch.From),
        PollChanges poll =>
            WatchCodec.AddTo(EncodeFields(poll), poll.Range, poll.Shard, poll.From, poll.WantsPersistence),
        ProbeShard probe => WatchCodec.AddTo(EncodeFields(probe), probe.Range, probe.Shard, null),
        _ => EncodeFields(request),
    };

    /// <summary>Decodes a request. Its key and value are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The bytes are not a request, or have a kind that this version does not
    /// know.</exception>
    public static KvRequest Decode(ReadOnlyMemory<byte> bytes)
    {
        var request = LeadingKind(bytes) switch
        {
            RequestKind.Scan => ScanCodec.Decode(bytes),
            RequestKind.Lookup => LookupShards.Decode(new WireFields(bytes).Bytes(3), ReadTierView.Of(bytes).ToTier()),
            RequestKind.CheckReads => CheckReads.Decode(new WireFields(bytes).Bytes(3)),
            RequestKind.Watch => WatchCodec.Decode(bytes),
            RequestKind.GetMany => ManyCodec.DecodeGets(bytes),
            RequestKind.PutMany => ManyCodec.DecodePuts(bytes),
            RequestKind.GetLock => LockCodec.Decode(bytes),
            RequestKind.DeleteRange => RangeDeleteCodec.Decode(bytes),
            RequestKind.RecoverEntity => DecodeRecovery(bytes),
            RequestKind.CutStep => CutCodec.DecodeStep(bytes),
            _ => DecodeLogged(bytes),
        };
        return !request.IsWrite && FoundLockedField.Of(bytes) is { } time ? new RetriedRead(request, time) : request;
    }

    /// <summary>Returns an operation in the form that a batch or a transaction encodes. A get loses its read tier,
    /// which has no meaning inside those.</summary>
    internal static KvRequest AsPart(KvRequest operation) => operation is Get ? new Get(operation.Key) : operation;

    /// <summary>A transaction's comparison is encoded as a conditional delete, which has the same fields.</summary>
    internal static KvRequest AsPart(Compare compare) => new CompareAndDelete(compare.Key, compare.Condition);

    internal static bool IsComparison(RequestView part) => part.Kind == RequestKind.CompareAndDelete;

    private static RequestKind LeadingKind(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        return reader.TryReadTag(out var field, out var type) && field == 1
            ? RequestTypes.Of(reader.ReadNumber(type))?.Kind ?? RequestKind.None
            : RequestKind.None;
    }

    private static RecoverEntity DecodeRecovery(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return Key.TryOf(fields.Bytes(2), out var tip)
            ? new RecoverEntity(tip, fields.Bytes(3))
            : throw new CoreFormatException("a recovery names no partition");
    }

    private static KvRequest DecodeLogged(ReadOnlyMemory<byte> bytes)
    {
        var view = RequestView.Of(bytes);
        var request = view.ToRequest();
        if (request is not Get)
        {
            return request;
        }

        request = request.WithTurn(ReadTurn.Parse(Encoding.ASCII.GetString(view.Value.Span)));
        return ReadTierView.Of(bytes) is { Kind: not ReadTierKind.Linearizable } tier
            ? request.WithTier(tier.ToTier())
            : request;
    }

    private static byte[] WithValue(KvRequest request, ReadOnlyMemory<byte> value) =>
        [.. EncodeFields(request), .. new WireBuilder().Bytes(3, value.Span).Written.Span];

    /// <summary>Encodes the fields that requests of all kinds share.</summary>
    private static byte[] EncodeFields(KvRequest request)
    {
        var bytes = new byte[SizeOf(request)];
        var writer = new WireWriter(bytes);
        Write(ref writer, request);
        return bytes;
    }

    internal static int SizeOf(KvRequest request)
    {
        var operands = request.Operands;
        return WireWriter.SizeOfNumber((long)KindOf(request))
            + WireWriter.SizeOfBytes(request.Key.Memory.Length)
            + WireWriter.SizeOfBytes(
                request is Batch batch ? BatchCodec.SizeOf(batch)
                : StepIn(request) is { } step ? TransactionCodec.SizeOf(step)
                : ValueOf(request, operands).Length)
            + ConditionView.Of(operands.Condition).Size
            + ReadTierView.Of(request).Size
            + WireWriter.SizeOfNumber(ExpiryField.Of(operands.ExpiresAfter))
            + LockCodec.SizeOfLabel((request as AcquireLock)?.Label)
            + LockCodec.SizeOf(request.Holding);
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
        else if (StepIn(request) is { } step)
        {
            writer.Message(3, TransactionCodec.SizeOf(step));
            TransactionCodec.Write(ref writer, step);
        }
        else
        {
            writer.Bytes(3, ValueOf(request, operands).Span);
        }

        ConditionView.Of(operands.Condition).Write(ref writer);
        ReadTierView.Of(request).Write(ref writer);
        LockCodec.WriteLabel(ref writer, (request as AcquireLock)?.Label);
        writer.Number(ExpiryField.Number, ExpiryField.Of(operands.ExpiresAfter));
        LockCodec.Write(ref writer, request.Holding);
    }

    /// <summary>Builds the request object for a logged request, without its fencing token.</summary>
    /// <exception cref="CoreFormatException">The request's value is invalid for its kind.</exception>
    internal static KvRequest ToRequest(in RequestView view, Key key) => view.Kind switch
    {
        _ when view.Type.Create is { } create => create(key, OperandsOf(view)),
        RequestKind.AcquireLock or RequestKind.TryLock =>
            new AcquireLock(key, LockCodec.ReadHolder(view.Value), TimeSpan.FromMilliseconds(view.ExpiresAfter))
            {
                Waits = view.Kind == RequestKind.AcquireLock,
                Label = view.Label is { } label ? Encoding.UTF8.GetString(label.Span) : null,
            },
        RequestKind.RevokeLock or RequestKind.BreakLock =>
            new BreakLock(key, OperandsOf(view).Number) { AtOnce = view.Kind == RequestKind.BreakLock },
        RequestKind.RenewLock =>
            new RenewLock(key, LockCodec.ReadHolder(view.Value), TimeSpan.FromMilliseconds(view.ExpiresAfter)),
        RequestKind.ReleaseLock => new ReleaseLock(key, LockCodec.ReadHolder(view.Value)),
        RequestKind.Batch when BatchCodec.TryRead(view.Value, out var operations) =>
            new Batch([.. operations.Select(operation => operation.ToRequest())]),
        RequestKind.Transaction => TransactionCodec.Decode(key, view.Value),
        RequestKind.ConditionalPuts when ConditionalPuts.Read(view.Value) is not null =>
            new ConditionalPuts(key, view.Value),
        RequestKind.WriteEntities => new WriteEntities(key, view.Value),
        RequestKind.DeleteKeys when RangeDeleteCodec.ReadStep(view.Key, view.Value) is { } step => step,
        _ => throw new CoreFormatException($"a malformed request of kind {view.Kind}"),
    };

    /// <returns>Null if the request is neither a transaction nor a step of one.</returns>
    private static TransactionStep? StepIn(KvRequest request) =>
        request is Transaction transaction ? TransactionCodec.StepOf(transaction) : request as TransactionStep;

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

    /// <summary>Returns the content of the value field, which also carries numbers, lock holders, key ranges and a
    /// read's priority (<c>ReadTurn</c>).</summary>
    private static ReadOnlyMemory<byte> ValueOf(KvRequest request, in Operands operands) => request switch
    {
        _ when request.Type.Has(OperandKinds.Number) => CounterText.Of(operands.Number),
        _ when request.Type.Has(OperandKinds.Holder) => LockCodec.HolderOf(operands.Holder),
        DeleteRange range => RangeDeleteCodec.ValueOf(range),
        DeleteKeys step => RangeDeleteCodec.ValueOf(step),
        AwaitLock wait => LockCodec.HolderOf(wait.Holder),
        GetLock { Owner: { } owner } => LockCodec.OwnerOf(owner),
        CutStep step => CutCodec.ValueOf(step),
        { Turn: { } turn } => Encoding.ASCII.GetBytes(turn.ToText()),
        _ => operands.Value,
    };
}
