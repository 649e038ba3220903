using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

/// <summary>A large value could not be written or read completely.</summary>
/// <param name="message">What failed, and what to do.</param>
/// <param name="reply">The store's reply that caused the failure, if any.</param>
public sealed class ObjectException(string message, KvReply? reply = null) : IOException(message)
{
    /// <summary>
    /// The store's reply that caused the failure, or null if there was another cause, such as a wrong checksum.
    /// </summary>
    public KvReply? Reply { get; } = reply;

    /// <summary>A step before the write of the key has failed. Even if the outcome of that step is unknown, the key is
    /// known to be unchanged.</summary>
    /// <param name="what">Begins the message.</param>
    internal static ObjectException Stuck(string what, KvReply reply)
    {
        var known = reply is OutcomeUnknown ? new Unavailable("a shard did not answer in time") : reply;
        var why = (known as Rejected)?.Detail ?? (known as Unavailable)?.Reason ?? (known as ReadOnly)?.Reason;
        var advice = known is Rejected { Reason: RejectReason.Forbidden }
            ? ""
            : "; the same upload can be resumed later";
        return new($"{what}: {why?.TrimEnd('.') ?? known.ToString()}. The key is unchanged{advice}.", known);
    }
}
