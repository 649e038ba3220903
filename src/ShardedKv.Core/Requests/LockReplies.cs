namespace ShardedKv.Core.Requests;

/// <summary>
/// The caller holds the lock. This is the reply to a successful <see cref="AcquireLock"/> or <see cref="RenewLock"/>.
/// </summary>
/// <param name="Token">The fencing token, for <see cref="KvRequest.Holding"/>. A renewal does not change it.</param>
/// <param name="ExpiresIn">
/// How long the lock lasts without a renewal. Count it from when you sent the request or, if the request had to wait,
/// from when the lock was granted.
/// </param>
public sealed record LockHeld(LockToken Token, TimeSpan ExpiresIn) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}

/// <summary>
/// The lock is held: by another holder in reply to an <see cref="AcquireLock"/>, or by any holder in reply to a
/// <see cref="GetLock"/>.
/// </summary>
/// <param name="By">The current holder's fencing token.</param>
/// <param name="Ahead">
/// The number of clients ahead of the caller, including the holder. If the caller is not in the queue, this is the
/// holder and all waiters.
/// </param>
/// <param name="ExpiresIn">The time until the lock expires, unless its holder renews it.</param>
public sealed record LockTaken(LockToken By, int Ahead, TimeSpan ExpiresIn) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.ConditionFailed;
}

/// <summary>
/// The holder in a <see cref="RenewLock"/> or <see cref="ReleaseLock"/> does not have the lock, or no longer has it.
/// Nothing was changed.
/// </summary>
public sealed record LockLost : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.ConditionFailed;
}

/// <summary>
/// The <see cref="ReleaseLock"/> succeeded: the holder no longer has the lock or a place in its queue.
/// </summary>
public sealed record LockReleased : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
