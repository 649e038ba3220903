namespace ShardedKv.Core.Requests;

/// <summary>The lock is the holder's.</summary>
/// <param name="ExpiresIn">Without a renewal, from when the request was asked; of one that has waited, from when the lock came to it.</param>
public sealed record LockHeld(LockToken Token, TimeSpan ExpiresIn) : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>The lock is somebody else's.</summary>
/// <param name="By">What its holder was told.</param>
/// <param name="Ahead">The holder and those in the line before the one who asks; to a <see cref="GetLock"/> and one who does not wait, all of them.</param>
/// <param name="ExpiresIn">Unless its holder renews it.</param>
public sealed record LockTaken(LockToken By, int Ahead, TimeSpan ExpiresIn) : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>The lock was not the holder's, or is not any more; nothing was done.</summary>
public sealed record LockLost : KvReply
{
    public override bool MaySendAgain => false;
}

/// <summary>The holder has neither the lock nor a place in its line any more.</summary>
public sealed record LockReleased : KvReply
{
    public override bool MaySendAgain => false;
}
