using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Gets a lock, or waits for it in the order of arrival until the request's deadline; answered <see cref="LockHeld"/> or <see cref="LockTaken"/>. <see cref="KvStoreLocks.LockAsync"/> does this,
/// renews the lock and releases it.
/// </summary>
/// <remarks>
/// <para>Who has waited in vain keeps the place for <see cref="PlaceLasts"/>, and by asking again; <see cref="ReleaseLock"/> gives it up. Whoever holds the lock already renews it by this.</para>
/// <para>A lock that is not renewed goes to the next in time, whatever its holder does: a process can stand still and not know it. What must not happen late carries the lock's token
/// (<see cref="KvRequest.Holding"/>).</para>
/// </remarks>
/// <param name="Key">The lock's name. A key of the same name is something else.</param>
/// <param name="For">After so much time without a renewal it is somebody else's; late, never early. At most <see cref="ExpiryBounds.Max"/>.</param>
public sealed record AcquireLock(Key Key, LockHolder Holder, TimeSpan For) : KvRequest(Key)
{
    /// <summary>A place in the line, after the last time that its owner asked.</summary>
    public static readonly TimeSpan PlaceLasts = TimeSpan.FromSeconds(15);

    /// <summary>For one lock. Who comes when so many wait is answered <see cref="RejectReason.LockLine"/>.</summary>
    public const int WaitersMax = 1_000;

    /// <summary>False: when somebody else has the lock the answer says so at once, and no place is taken.</summary>
    public bool Waits { get; init; } = true;

    public override bool IsWrite => true;

    /// <summary>One log entry: the region asks it, and waits by itself.</summary>
    internal bool IsStep { get; init; }
}

/// <summary>Has a lock stay its holder's for so much time from now on. Answered <see cref="LockHeld"/>, or <see cref="LockLost"/> when it was not the holder's any more.</summary>
public sealed record RenewLock(Key Key, LockHolder Holder, TimeSpan For) : KvRequest(Key)
{
    public override bool IsWrite => true;
}

/// <summary>Gives a lock to the next in the line, or gives up a place in it. Answered <see cref="LockReleased"/>, or <see cref="LockLost"/> when the holder had neither.</summary>
public sealed record ReleaseLock(Key Key, LockHolder Holder) : KvRequest(Key)
{
    public override bool IsWrite => true;
}

/// <summary>Who has a lock: answered <see cref="LockTaken"/>, or <see cref="NotFound"/> when it is free.</summary>
public sealed record GetLock(Key Key) : KvRequest(Key)
{
    public override bool IsWrite => false;

    /// <summary>Set: the answer waits until the lock is this one's.</summary>
    internal LockHolder? Turn { get; init; }

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override bool MayBeHeld => Turn is not null;
}
