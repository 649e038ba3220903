using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Formats;

/// <summary>A decoded request whose key and value are slices of its bytes. Replicas apply this view, so that they need
/// not allocate a request object. The key's length has not been checked yet.</summary>
internal readonly struct RequestView(
    RequestType type, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, ConditionView condition, long expiresAfter,
    LockToken? holding)
{
    private readonly LazyStep? step = LoggedFootprint.IsStep(type) ? new(value) : null;

    public RequestType Type { get; } = type;

    public RequestKind Kind => Type.Kind;

    public ReadOnlyMemory<byte> Key { get; } = key;

    public ReadOnlyMemory<byte> Value { get; } = value;

    /// <summary>The condition of a CompareAndSet or CompareAndDelete; no other kind has one.</summary>
    public ConditionView Condition { get; } = condition;

    /// <summary>The time to live in milliseconds, or 0 for none. See <see cref="ExpiryField"/>.</summary>
    public long ExpiresAfter { get; } = expiresAfter;

    /// <summary>The request's fencing token, if any. See <see cref="KvRequest.Holding"/>.</summary>
    public LockToken? Holding { get; } = holding;

    /// <summary>The <see cref="AcquireLock.Label"/> in UTF-8, if the request has one.</summary>
    public ReadOnlyMemory<byte>? Label { get; private init; }

    /// <summary>The decoded transaction step, or null if the request is not such a step or is malformed.</summary>
    public StepView? Step => step?.Value;

    public static RequestView Of(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (kind, key, value) = (fields.Number(1), fields.Bytes(2), fields.Bytes(3));
        var condition = fields.Number(ConditionView.KindField);
        var (revision, expected) = (fields.Number(ConditionView.RevisionField), fields.Bytes(ConditionView.ValueField));
        var expiresAfter = ExpiryField.Checked(fields.Number(ExpiryField.Number));
        var label = fields.BytesOrNull(LockCodec.LabelField);
        LockToken? holding = fields.BytesOrNull(LockCodec.HoldingField) is { } token
            ? LockCodec.ReadToken(token)
            : null;
        if (RequestTypes.Of(kind) is not { } type || !type.Has(RequestTraits.Logged))
        {
            throw new CoreFormatException($"unknown request kind {kind}");
        }

        if (type.Has(OperandKinds.Holder))
        {
            LockCodec.ReadHolder(value);
        }

        if (type.Has(OperandKinds.Condition)
            && condition is <= (long)ConditionKind.None or > (long)ConditionKind.Present
            && (condition, expected.Length) is not ((long)ConditionKind.Fence, EntityFence.Bytes))
        {
            throw new CoreFormatException($"unknown condition kind {condition}");
        }

        return new RequestView(
            type, key, value, new ConditionView((ConditionKind)condition, revision, expected), expiresAfter, holding)
        {
            Label = label,
        };
    }

    public KvRequest ToRequest()
    {
        if (!Core.Keys.Key.TryOf(Key, out var key))
        {
            throw new CoreFormatException($"a request's key has an invalid length of {Key.Length} bytes");
        }

        return RequestCodec.ToRequest(this, key) with { Holding = Holding };
    }

    /// <summary>Decodes a step on first use. Several rules inspect a step before it is applied, and all copies of the
    /// view share this one result.</summary>
    private sealed class LazyStep(ReadOnlyMemory<byte> bytes)
    {
        public StepView? Value => field ??= TransactionCodec.Read(bytes);
    }
}
