using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Acquires a distributed lock, and waits for it in first-come, first-served order until the request's deadline. The
/// reply is <see cref="LockHeld"/>, or <see cref="LockTaken"/> if another holder still has the lock. Most applications
/// use <see cref="KvStoreLocks.LockAsync"/>, which also renews and releases the lock.
/// </summary>
/// <remarks>
/// <para>
/// After <see cref="LockTaken"/>, a waiter keeps its place in the queue if it sends the request again within
/// <see cref="PlaceLasts"/>. <see cref="ReleaseLock"/> gives up the place. If the current holder sends this request,
/// the lock is renewed.
/// </para>
/// <para>
/// A lock that is not renewed in time passes to the next waiter, even if its holder is only paused and still believes
/// that it has the lock. Protect your requests with the lock's fencing token (<see cref="KvRequest.Holding"/>).
/// </para>
/// </remarks>
/// <param name="Key">The lock's name. Locks and keys are separate, so a key with the same name is not affected.</param>
/// <param name="Holder">Identifies the client that wants the lock.</param>
/// <param name="For">
/// The lock's time to live without a renewal: positive and at most <see cref="ExpiryBounds.Max"/>. A lock can expire
/// late, but never early.
/// </param>
public sealed record AcquireLock(Key Key, LockHolder Holder, TimeSpan For) : KvRequest(Key)
{
    /// <summary>How long a waiter keeps its place in the queue after its last request: 15 seconds.</summary>
    public static readonly TimeSpan PlaceLasts = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The most waiters for one lock. Further waiters are rejected with <see cref="RejectReason.LockLine"/>.
    /// </summary>
    public const int WaitersMax = 1_000;

    /// <summary>
    /// Whether to wait for a lock that is taken. The default is true. If false, the reply is <see cref="LockTaken"/> at
    /// once, and the caller does not join the queue.
    /// </summary>
    public bool Waits { get; init; } = true;

    /// <summary>
    /// Tells operators who holds or waits for the lock, in <c>skv locks</c> and the console. Only its first 128 bytes
    /// are kept. It has no other effect.
    /// </summary>
    public string? Label { get; init; }

    public override bool IsWrite => true;

    internal override int NeededLevel => Label is null ? 0 : Core.Requests.FeatureLevels.Operators;

    internal override RequestType Type => Waits ? RequestTypes.AcquireLock : RequestTypes.TryLock;

    internal override Operands Operands => new(ExpiresAfter: For, Holder: Holder);

    internal override KvRequest WithHolder(LockHolder holder) => this with { Holder = holder };

}

/// <summary>
/// Extends a lock. The reply is <see cref="LockHeld"/>, or <see cref="LockLost"/> if the holder no longer has the lock.
/// </summary>
/// <param name="Key">The lock's name.</param>
/// <param name="Holder">The holder that acquired the lock.</param>
/// <param name="For">
/// The new time to live, counted from now: positive and at most <see cref="ExpiryBounds.Max"/>.
/// </param>
public sealed record RenewLock(Key Key, LockHolder Holder, TimeSpan For) : KvRequest(Key)
{
    public override bool IsWrite => true;

    internal override RequestType Type => RequestTypes.RenewLock;

    internal override Operands Operands => new(ExpiresAfter: For, Holder: Holder);

    internal override KvRequest WithHolder(LockHolder holder) => this with { Holder = holder };
}

/// <summary>
/// Releases a lock to the next waiter, or leaves the lock's queue. The reply is <see cref="LockReleased"/>, or
/// <see cref="LockLost"/> if the holder neither had the lock nor was waiting for it.
/// </summary>
/// <param name="Key">The lock's name.</param>
/// <param name="Holder">The holder that acquired the lock or is waiting for it.</param>
public sealed record ReleaseLock(Key Key, LockHolder Holder) : KvRequest(Key)
{
    public override bool IsWrite => true;

    /// <summary>The holder is a writer that the key's shard is to refuse from now on. No such lock exists, so the
    /// request changes nothing else. Only the node's own router sees this, and puts it into the command.</summary>
    internal bool RevokesWriter { get; init; }

    internal override bool IsInternalWrite => RevokesWriter;

    /// <summary>A release needs an ID if it is retried through another node. The first attempt may still arrive after
    /// the holder has acquired the lock again, and must not release it then.</summary>
    internal override (RequestId Id, WriteNumber? Number)? Identity => GivenIdentity;

    private (RequestId Id, WriteNumber? Number)? GivenIdentity { get; init; }

    internal override KvRequest WithIdentity(RequestId id, WriteNumber? number) =>
        this with { GivenIdentity = (id, number) };

    internal override RequestType Type => RequestTypes.ReleaseLock;

    internal override Operands Operands => new(Holder: Holder);

    internal override KvRequest WithHolder(LockHolder holder) => this with { Holder = holder };
}

/// <summary>
/// Takes a lock away from its holder, who can then no longer renew it. The lock passes to the next waiter when the
/// holder releases it or its time to live ends, so the two never hold it at once.
/// </summary>
/// <remarks>
/// The reply is <see cref="LockTaken"/> with the time that the lock has left, <see cref="LockReleased"/> with
/// <see cref="AtOnce"/>, or <see cref="LockLost"/> if the lock is not held with this token.
/// </remarks>
/// <param name="Key">The lock's name.</param>
/// <param name="Number">
/// The <see cref="LockToken.Number"/> of the holder's token. A later holder has another, and keeps the lock.
/// </param>
public sealed record BreakLock(Key Key, long Number) : KvRequest(Key)
{
    /// <summary>
    /// True to pass the lock on immediately. A holder that is still running learns of it only at its next renewal.
    /// Until then, only fencing tokens keep it from acting beside the next holder.
    /// </summary>
    public bool AtOnce { get; init; }

    public override bool IsWrite => true;

    internal override RequestType Type => AtOnce ? RequestTypes.BreakLock : RequestTypes.RevokeLock;

    internal override Operands Operands => new(Number: Number);
}

/// <summary>
/// Reads the state of a lock. The reply is <see cref="LockTaken"/>, or <see cref="NotFound"/> if the lock is free.
/// </summary>
/// <param name="Key">The lock's name.</param>
public sealed record GetLock(Key Key) : KvRequest(Key)
{
    public override bool IsWrite => false;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    /// <summary>If the <see cref="LockHolder.Owner"/> of the lock's holder is this one, the reply is
    /// <see cref="LockHeld"/>.</summary>
    internal long? Owner { get; init; }

    internal override RequestType Type => RequestTypes.GetLock;

    internal override int NeededLevel => Owner is null ? 0 : Core.Requests.FeatureLevels.Logins;
}
