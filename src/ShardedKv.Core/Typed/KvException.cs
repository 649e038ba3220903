using ShardedKv.Core.Requests;

namespace ShardedKv;

/// <summary>The base type of the failures of the typed methods.</summary>
public abstract class KvException : Exception
{
    private protected KvException(string message, KvReply? reply = null, Exception? cause = null)
        : base(message, cause) => Reply = reply;

    /// <summary>
    /// False if the call has changed nothing, so that you can safely repeat it. True if it may have changed something,
    /// or may still do so.
    /// </summary>
    public bool MayHaveBeenApplied => MayFollowChanges || Reply is OutcomeUnknown or RangePartlyDeleted;

    /// <summary>The store's reply that caused the failure, or null if there was another cause.</summary>
    public KvReply? Reply { get; }

    /// <summary>The call has several steps, and others than the failed one may have changed something.</summary>
    internal bool MayFollowChanges { get; set; }
}

/// <summary>
/// The store could not serve the request in time, because it is overloaded, has no majority, cannot be reached or has
/// full disks. Nothing was changed. Try again later, or at another node if this one refuses writes
/// (<see cref="ReadOnly.NodeRefusesWrites"/>).
/// </summary>
public sealed class KvUnavailableException : KvException
{
    internal KvUnavailableException(string message, KvReply reply)
        : base(message, reply)
    {
    }
}

/// <summary>
/// The write was sent, but its answer did not arrive in time. It may have been applied, or may still be. Calling the
/// method again is a new write.
/// </summary>
public sealed class KvOutcomeUnknownException : KvException
{
    internal KvOutcomeUnknownException(string message, OutcomeUnknown reply)
        : base(message, reply)
    {
    }
}

/// <summary>The store refused the request. Repeating it does not help until the cause is removed.</summary>
public sealed class KvRejectedException : KvException
{
    internal KvRejectedException(string message, KvReply reply, RejectReason reason)
        : base(message, reply) => Reason = reason;

    /// <summary>The cause, such as <see cref="RejectReason.LockLost"/>.</summary>
    public RejectReason Reason { get; }
}

/// <summary>
/// An update or a transaction gave up, because others changed its keys during every attempt. Nothing was changed.
/// </summary>
public sealed class KvConflictException : KvException
{
    internal KvConflictException(string message)
        : base(message)
    {
    }
}

/// <summary>
/// A watch has fallen so far behind that the store no longer keeps its next changes. Start a new watch, and then read
/// the keys again.
/// </summary>
public sealed class KvCompactedException : KvException
{
    internal KvCompactedException(string message, Compacted reply)
        : base(message, reply)
    {
    }
}

/// <summary>A value cannot be converted to or from its type, or is too large or damaged.</summary>
public sealed class KvValueException : KvException
{
    internal KvValueException(string message, Exception? cause = null)
        : base(message, cause: cause)
    {
    }
}
