using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;

namespace ShardedKv.Core.Requests;

/// <summary>
/// The base type of all requests. Send one with <see cref="IKvStore.AskAsync"/>, or as a message to the store's region
/// actor.
/// </summary>
/// <remarks>
/// <para>
/// Each request type documents its normal replies. Any request can also get one of the failure replies that
/// <see cref="KvReply"/> lists. Applications cannot define request types of their own.
/// </para>
/// <para>
/// A request shares the memory of its keys and values with the caller. Do not modify those bytes after sending it.
/// </para>
/// <para>
/// Requests and replies compare by their content. Their <c>ToString</c> shows the first 32 bytes of a value, so do not
/// log them if your values are secret.
/// </para>
/// </remarks>
public abstract record KvRequest
{
    private protected KvRequest(Key key) => Key = key;

    /// <summary>
    /// The key, or the name of the lock. For a request with several keys this is the first one, and for a
    /// <see cref="Scan"/>, <see cref="Watch"/> or <see cref="DeleteRange"/> it is empty.
    /// </summary>
    public Key Key { get; init; }

    /// <summary>
    /// A fencing token, which stops a client that lost its lock from overwriting the new holder's work. Null sends the
    /// request without fencing.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The request is rejected with <see cref="RejectReason.LockLost"/> once a later holder of the lock has read or
    /// written in the key's shard. A shard that sees a token for the first time also rejects it unless it belongs to
    /// the current holder. A shard remembers the newest token of a lock for 12 to 24 hours after its last use.
    /// </para>
    /// <para>
    /// A token is allowed on a <see cref="Get"/>, a write of one key, a <see cref="Batch"/>, a
    /// <see cref="Transaction"/> and a <see cref="DeleteRange"/>. A get with a token goes through the replicated log
    /// like a write, ignores its <see cref="Get.Tier"/>, and can return a value of at most
    /// <see cref="Batch.ReadBytesMax"/> bytes.
    /// </para>
    /// </remarks>
    public LockToken? Holding { get; init; }

    /// <summary>True if the request can change keys or locks, and false if it only reads.</summary>
    public abstract bool IsWrite { get; }

    /// <summary>The consistency tier of this read, or null if the request is not a read.</summary>
    internal virtual ReadTier? ReadAt => null;

    /// <summary>The same read at another tier. Other requests return themselves.</summary>
    internal virtual KvRequest WithTier(ReadTier tier) => this;

    /// <summary>Identifies the read-modify-write call that this get belongs to, so that the leader can serve the
    /// oldest call first. It is null for other requests.</summary>
    internal virtual ReadTurn? Turn => null;

    /// <summary>The same get with another <see cref="Turn"/>. Other requests return themselves.</summary>
    internal virtual KvRequest WithTurn(ReadTurn? turn) => this;

    /// <summary>The store sends this write for its own purposes, and no application has asked for it.</summary>
    internal virtual bool IsInternalWrite => false;

    /// <summary>True for a long poll, which a replica may leave unanswered until a change occurs or a lock is
    /// granted.</summary>
    internal virtual bool MayBeHeld => false;

    /// <summary>A replica needs as long for it as for a scan, so reads of single keys must not wait behind it.
    /// </summary>
    internal virtual bool IsLongRead => false;

    /// <summary>The same read without the parts of its session token that concern other shards.</summary>
    internal virtual KvRequest ForShard(ShardId shard) => this;

    /// <summary>The same request with a prefix before all of its keys. The request need not have been validated.
    /// </summary>
    /// <exception cref="KeyBoundsException">A key would be too long.</exception>
    internal virtual KvRequest WithPrefix(KeyPrefix prefix) => this with { Key = prefix.Add(Key) };

    /// <summary>The same listing or range deletion for other keys.</summary>
    internal virtual KvRequest WithRange(KeyRange range) =>
        throw new InvalidOperationException($"{GetType().Name} cannot be given another range.");

    /// <summary>The same request for another holder, if it is one that names a lock's holder.</summary>
    internal virtual KvRequest WithHolder(LockHolder holder) => this;

    /// <summary>What lets a shard recognize this request when it arrives again through another node. It is null if the
    /// request has no ID.</summary>
    internal virtual (RequestId Id, WriteNumber? Number)? Identity => null;

    /// <summary>The same request with an ID, if it is a write of keys or a <see cref="ReleaseLock"/>.</summary>
    internal virtual KvRequest WithIdentity(RequestId id, WriteNumber? number) => this;

    /// <summary>The hash that decides the request's shard.</summary>
    internal virtual RoutingKey PlaceBy(KeyHashing hashing) => RoutingKey.Of(Key.Span, hashing);

    internal abstract RequestType Type { get; }

    internal virtual Operands Operands => default;

    /// <summary>The operations that a batch, a transaction or a <see cref="PutMany"/> consists of. In a request that
    /// has not been validated, some may be null.</summary>
    internal virtual IEnumerable<KvRequest> Parts => [];

    /// <summary>The keys, ranges and locks that a valid request can read or write, with repeats. It includes both
    /// branches of a transaction, and the lock of a fencing token.</summary>
    internal IEnumerable<Touch> Footprint =>
        Holding is { } token ? OwnFootprint.Append(Touch.OfLock(token.Lock, Access.Read)) : OwnFootprint;

    /// <summary>The footprint without the fencing token.</summary>
    internal virtual IEnumerable<Touch> OwnFootprint => Type.Subject switch
    {
        Subject.Key or Subject.Lock => [new Touch(Type.Subject, Type.Access, Key)],
        Subject.Operations or Subject.ManyKeys => Parts.SelectMany(part => part.Footprint),
        Subject.Shard => [Touch.OfRange(KeyRange.All, Type.Access)],
        _ => throw new InvalidOperationException($"{GetType().Name} does not declare its footprint."),
    };

    /// <summary>Roughly the memory that it takes beside its key, operands and parts. The request need not have been
    /// validated.</summary>
    internal virtual long OtherBytes => 0;

    /// <summary>The most that the shards' replies take before they are merged into the answer.</summary>
    internal virtual long CollectedBytesMax => 0;

    /// <summary>A feature level that this very request needs beyond that of its type; 0 if there is none.</summary>
    internal virtual int NeededLevel => 0;

    /// <summary>The request to use for a resend. It lacks the options that are safe only on the first send.</summary>
    internal virtual KvRequest ForResend() => this;

    private protected static ImmutableArray<T> WithPrefix<T>(ImmutableArray<T> parts, KeyPrefix prefix)
        where T : KvRequest =>
        parts.IsDefault ? parts : [.. parts.Select(part => (T)part?.WithPrefix(prefix)!)];

    /// <summary>Prints the members that are set.</summary>
    protected virtual bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder,
        hasMembers: false,
        (nameof(Key), Type.Subject is Subject.Key or Subject.Lock or Subject.Shard ? Key : null),
        (nameof(Holding), Holding));
}

/// <summary>The base type of the requests that write keys.</summary>
/// <remarks>
/// A write is acknowledged once a majority of the replicas of the key's shard has stored it. A key or value that
/// exceeds the cluster's <see cref="StoreLimits"/> (by default 4 KiB and 1 MiB) is <see cref="Rejected"/>.
/// </remarks>
public abstract record KvWrite : KvRequest
{
    private protected KvWrite(Key key)
        : base(key)
    {
    }

    /// <summary>
    /// An idempotency key. Set it so that you can safely send the write again after <see cref="OutcomeUnknown"/>, a
    /// cancellation or a restart of your application.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The same write with the same id is applied once and gets the same reply, whichever node receives it. A different
    /// write with the same id and the same <see cref="KvRequest.Key"/> is rejected with
    /// <see cref="RejectReason.RequestIdReused"/>. The store remembers an id for
    /// <see cref="StoreLimits.SessionLifetime"/> (one hour by default) from its first use; after that the write counts
    /// as a new one.
    /// </para>
    /// <para>
    /// Without an id, the store's own retries within the deadline still apply the write at most once, but a retry by
    /// the caller can apply it twice.
    /// </para>
    /// </remarks>
    public RequestId? Id { get; init; }

    /// <summary>The write's number in its client's sequence, which lets a shard discard the replies that the client has
    /// received. It accompanies an <see cref="Id"/>, and is null if the client does not number its writes.</summary>
    internal WriteNumber? Number { get; init; }

    public sealed override bool IsWrite => true;

    internal sealed override (RequestId Id, WriteNumber? Number)? Identity => Id is { } id ? (id, Number) : null;

    internal sealed override KvRequest WithIdentity(RequestId id, WriteNumber? number) =>
        this with { Id = id, Number = number };

    /// <summary>Set for a step of a larger request whose attempts differ in their bytes. Two writes under one id are
    /// then the same if this is equal.</summary>
    internal virtual Guid? RetryDigest => null;

    /// <summary>The same operation with another value.</summary>
    internal KvWrite WithValue(ReadOnlyMemory<byte> value)
    {
        var write = (KvWrite)Type.Create!(Key, Operands with { Value = value });
        return write with { Id = Id, Number = Number, Holding = Holding };
    }

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, base.PrintMembers(builder), (nameof(Id), Id));
}

/// <summary>
/// Sets the value of a key, and creates the key if it does not exist. The reply is <see cref="Done"/>.
/// </summary>
/// <param name="Key">The key to write.</param>
/// <param name="Value">
/// The new value, which may be empty. The limit is <see cref="StoreLimits.ValueBytesMax"/> (1 MiB by default); store
/// larger values with <see cref="Objects.KvStoreObjects.PutObjectAsync"/>.
/// </param>
public sealed record Put(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    /// <summary>
    /// The key's time to live (TTL). Null stores the key without expiry, and removes any TTL that it had.
    /// </summary>
    /// <remarks>
    /// The TTL must be positive and at most <see cref="ExpiryBounds.Max"/>, and is rounded up to whole milliseconds. It
    /// counts from when the shard accepts the write, and pauses while the shard has no quorum. A key can therefore
    /// expire late, but never early.
    /// </remarks>
    public TimeSpan? ExpiresAfter { get; init; }

    internal override RequestType Type => RequestTypes.Put;

    internal override int NeededLevel =>
        StoredValue.WithLocalEntries(Key.Span, Value) is var stored && stored?.Replaces > 0 ? FeatureLevels.Lookups
        : stored is not null || VersionFence.IsKey(Key.Span) ? FeatureLevels.LocalIndexes
        : 0;

    internal override Operands Operands => new(Value, ExpiresAfter: ExpiresAfter);

    /// <summary>Compares by content, including the bytes of the value.</summary>
    public bool Equals(Put? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Value, other.Value)
        && ExpiresAfter == other.ExpiresAfter;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder, base.PrintMembers(builder), (nameof(Value), Value), (nameof(ExpiresAfter), ExpiresAfter));
}

/// <summary>Appends bytes to the value of a key. The reply is <see cref="Done"/>.</summary>
/// <remarks>
/// A missing key counts as an empty value, and the key keeps its TTL. The request is rejected with
/// <see cref="RejectReason.ValueBounds"/> if the result would be too long, and with <see cref="RejectReason.IsObject"/>
/// if the value is stored in parts.
/// </remarks>
public sealed record Append(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.Append;

    internal override Operands Operands => new(Value);

    /// <summary>Compares by content, including the bytes of the value.</summary>
    public bool Equals(Append? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Value, other.Value);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, base.PrintMembers(builder), (nameof(Value), Value));
}

/// <summary>
/// Atomically sets the value of a key if a condition holds. The reply is <see cref="Done"/>, or
/// <see cref="ConditionFailed"/> if the condition does not hold, in which case nothing changes.
/// </summary>
public sealed record CompareAndSet(Key Key, Condition Condition, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    /// <inheritdoc cref="Put.ExpiresAfter"/>
    public TimeSpan? ExpiresAfter { get; init; }

    internal override RequestType Type => RequestTypes.CompareAndSet;

    internal override Operands Operands => new(Value, Condition, ExpiresAfter);

    /// <summary>Compares by content, including the bytes of the value.</summary>
    public bool Equals(CompareAndSet? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Value, other.Value)
        && Condition == other.Condition && ExpiresAfter == other.ExpiresAfter;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder,
        base.PrintMembers(builder),
        (nameof(Condition), Condition),
        (nameof(Value), Value),
        (nameof(ExpiresAfter), ExpiresAfter));
}

/// <summary>
/// Replaces the value of a key with a hash of its previous value and the given bytes. The reply is
/// <see cref="Replaced"/>, which contains the previous value.
/// </summary>
/// <remarks>
/// The new value is the 32-bit FNV-1a hash of the previous value followed by <paramref name="Value"/>, as unsigned
/// decimal text. A missing key counts as an empty value, and the key keeps its TTL. The request is rejected with
/// <see cref="RejectReason.IsObject"/> if the value is stored in parts.
/// </remarks>
public sealed record PutHash(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.PutHash;

    internal override Operands Operands => new(Value);

    /// <summary>Compares by content, including the bytes of the value.</summary>
    public bool Equals(PutHash? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Value, other.Value);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, base.PrintMembers(builder), (nameof(Value), Value));
}

/// <summary>
/// Atomically adds a number to a counter. The reply is <see cref="Counted"/>, which contains the sum.
/// </summary>
/// <remarks>
/// A counter is a key whose value is a signed 64-bit integer as decimal text, so a <see cref="Put"/> can set it. A
/// missing key counts as 0, and the key keeps its TTL. Any other value is rejected with
/// <see cref="RejectReason.NotANumber"/>, and an overflow with <see cref="RejectReason.NumberRange"/>.
/// </remarks>
/// <param name="Key">The counter's key.</param>
/// <param name="By">The number to add. It may be negative.</param>
public sealed record Increment(Key Key, long By = 1) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.Increment;

    internal override Operands Operands => new(Number: By);
}

/// <summary>
/// Deletes a key. The reply is <see cref="Done"/>, or <see cref="NotFound"/> if the key does not exist.
/// </summary>
public sealed record Delete(Key Key) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.Delete;
}

/// <summary>
/// Atomically deletes a key if a condition holds. The reply is <see cref="Done"/>, or <see cref="ConditionFailed"/> if
/// the condition does not hold. If the key does not exist, the reply is <see cref="NotFound"/> whatever the condition
/// is.
/// </summary>
public sealed record CompareAndDelete(Key Key, Condition Condition) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.CompareAndDelete;

    internal override Operands Operands => new(Condition: Condition);
}

/// <summary>
/// Sets or removes the time to live (TTL) of a key. The value stays the same, and the key gets a new revision. The
/// reply is <see cref="Done"/>, or <see cref="NotFound"/> if the key does not exist.
/// </summary>
/// <param name="Key">The key to change.</param>
/// <param name="After">
/// The new TTL, which must be positive and at most <see cref="ExpiryBounds.Max"/>. Null removes the TTL.
/// </param>
public sealed record Expire(Key Key, TimeSpan? After) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.Expire;

    internal override Operands Operands => new(ExpiresAfter: After);
}
