using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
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
        var kind = 0L;
        ReadOnlyMemory<byte> key = default;
        ReadOnlyMemory<byte> value = default;
        var condition = 0L;
        var revision = 0L;
        ReadOnlyMemory<byte> expected = default;
        var expiresAfter = 0L;
        LockToken? holding = null;
        ReadOnlyMemory<byte>? label = null;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var wire))
        {
            switch (field)
            {
                case 1:
                    kind = reader.ReadNumber(wire);
                    break;
                case 2:
                    key = reader.ReadBytes(wire);
                    break;
                case 3:
                    value = reader.ReadBytes(wire);
                    break;
                case ConditionView.KindField:
                    condition = reader.ReadNumber(wire);
                    break;
                case ConditionView.RevisionField:
                    revision = reader.ReadNumber(wire);
                    break;
                case ConditionView.ValueField:
                    expected = reader.ReadBytes(wire);
                    break;
                case ExpiryField.Number:
                    expiresAfter = ExpiryField.Checked(reader.ReadNumber(wire));
                    break;
                case LockCodec.LabelField:
                    label = reader.ReadBytes(wire);
                    break;
                case LockCodec.HoldingField:
                    holding = LockCodec.ReadToken(reader.ReadBytes(wire));
                    break;
                default:
                    reader.Skip(wire);
                    break;
            }
        }

        if (RequestTypes.Of(kind) is not { } type || !type.Has(RequestTraits.Logged))
        {
            throw new CoreFormatException($"unknown request kind {kind}");
        }

        if (type.Has(OperandKinds.Holder))
        {
            LockCodec.ReadHolder(value);
        }

        if (type.Has(OperandKinds.Condition)
            && condition is <= (long)ConditionKind.None or > (long)ConditionKind.Present)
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
