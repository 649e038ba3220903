using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

/// <summary>An object could not be written or read whole.</summary>
/// <param name="message">With what to do.</param>
/// <param name="reply">What the store said; null: nothing that matters.</param>
public sealed class ObjectException(string message, KvReply? reply = null) : IOException(message)
{
    public KvReply? Reply { get; } = reply;

    /// <summary>A step before the write of the key has failed. Even if the outcome of that step is unknown, the key is
    /// known to be unchanged.</summary>
    /// <param name="what">Begins the message.</param>
    internal static ObjectException Stuck(string what, KvReply reply)
    {
        var known = reply is OutcomeUnknown ? new Unavailable("a shard did not answer in time") : reply;
        var why = (known as Rejected)?.Detail ?? (known as Unavailable)?.Reason ?? (known as ReadOnly)?.Reason;
        return new($"{what}: {why ?? known.ToString()}. The key is as before; the same upload can go on later.", known);
    }
}
