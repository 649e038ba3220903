using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Core.Requests;

/// <summary>What a client asks; the same words at the region's door and inside. Closed: to widen it, add a case here, its kind in
/// the log's .proto and its judgement in the shard machine.</summary>
public abstract record KvRequest
{
    private protected KvRequest(Key key) => Key = key;

    public Key Key { get; init; }

    /// <summary>
    /// A fencing token, for gets, writes of one key, <see cref="Batch"/> and <see cref="Transaction"/>. The request is
    /// refused with <see cref="RejectReason.LockLost"/> once the lock's next holder has read or written in a key's
    /// shard. A shard that sees a token for the first time also refuses it unless it belongs to the current holder.
    /// </summary>
    /// <remarks>A shard remembers a lock for a day after its last request. A read goes through the log, as a write does, and shows values of up to <see cref="Batch.ReadBytesMax"/>.</remarks>
    public LockToken? Holding { get; init; }

    /// <summary>True: goes through the log, under a session.</summary>
    public abstract bool IsWrite { get; }

    /// <summary>How new what is shown must be; null: it is no read.</summary>
    internal virtual ReadTier? ReadAt => null;

    /// <summary>Of a read between nodes: the shard's time at which an earlier attempt found a key locked by a
    /// transaction; null: none did.</summary>
    internal LogTime? FoundLockedAt { get; init; }

    /// <summary>A replica may keep it until there is something to tell.</summary>
    internal virtual bool MayBeHeld => false;

    /// <summary>Decides the shard.</summary>
    internal virtual RoutingKey PlaceBy(KeyHashing hashing) => RoutingKey.Of(Key.Span, hashing);
}

public sealed record Get(Key Key) : KvRequest(Key)
{
    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    public override bool IsWrite => false;

    internal override ReadTier? ReadAt => Tier;
}

/// <summary>Changes one key. Closed, as <see cref="KvRequest"/>.</summary>
public abstract record KvWrite : KvRequest
{
    private protected KvWrite(Key key)
        : base(key)
    {
    }

    /// <summary>Set it to be able to ask again. For a session's lifetime from the first time on (an hour, unless the cluster was created with another), the
    /// same write under the same id, at whatever node, is applied once and answered the same, and another write of this key under it is
    /// <see cref="RejectReason.RequestIdReused"/>. After that time it is a new request. Without an id only the region itself asks again, until the
    /// deadline.</summary>
    public RequestId? Id { get; init; }

    /// <summary>With an <see cref="Id"/>, of a client that numbers its writes; null: of any other.</summary>
    internal WriteNumber? Number { get; init; }

    public sealed override bool IsWrite => true;
}

public sealed record Put(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    /// <summary>The key is gone after so much time, counted from when its shard takes the write; never early. Null: it stays, whatever was said of it before.
    /// At most <see cref="ExpiryBounds.Max"/>; rounded up to milliseconds.</summary>
    public TimeSpan? ExpiresAfter { get; init; }
}

/// <summary>Adds to the end of the value; an absent key counts as an empty value. When the key expires stays as it is.</summary>
public sealed record Append(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key);

/// <summary>Sets the value if the condition holds at the moment of the application; otherwise changes nothing and is answered
/// <see cref="ConditionFailed"/>.</summary>
public sealed record CompareAndSet(Key Key, Condition Condition, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    /// <summary>As in <see cref="Put"/>.</summary>
    public TimeSpan? ExpiresAfter { get; init; }
}

/// <summary>Stores the unsigned decimal text of FNV-1a with 32 bits over the previous value's bytes followed by these, and is
/// answered <see cref="Replaced"/>; an absent key counts as an empty value. When the key expires stays as it is.</summary>
public sealed record PutHash(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key);

/// <summary>Adds to a counter, and is answered <see cref="Counted"/> with the sum. The value is the decimal text of a signed 64-bit number, as a Put may have set it; an absent key
/// counts as 0. Another value is <see cref="RejectReason.NotANumber"/>, a sum beyond 64 bits <see cref="RejectReason.NumberRange"/>, and neither changes anything.</summary>
public sealed record Increment(Key Key, long By = 1) : KvWrite(Key);

public sealed record Delete(Key Key) : KvWrite(Key);

/// <summary>Deletes the key if the condition holds at the moment of the application; otherwise changes nothing and is answered <see cref="ConditionFailed"/>.
/// An absent key is <see cref="NotFound"/>, whatever the condition.</summary>
public sealed record CompareAndDelete(Key Key, Condition Condition) : KvWrite(Key);

/// <summary>Says anew when a key that is there expires, and leaves its value as it is. The key's revision is a new one. An absent key is <see cref="NotFound"/>.</summary>
/// <param name="After">As in <see cref="Put.ExpiresAfter"/>; null: never.</param>
public sealed record Expire(Key Key, TimeSpan? After) : KvWrite(Key);
