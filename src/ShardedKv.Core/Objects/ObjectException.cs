using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

/// <summary>An object could not be written or read whole.</summary>
/// <param name="message">With what to do.</param>
/// <param name="reply">What the store said; null: nothing that matters.</param>
public sealed class ObjectException(string message, KvReply? reply = null) : IOException(message)
{
    public KvReply? Reply { get; } = reply;

    /// <param name="what">Begins the message.</param>
    internal static ObjectException Stuck(string what, KvReply reply) =>
        new($"{what}: {(reply as Rejected)?.Detail ?? reply.ToString()}. The key is as before; the same upload can go on later.", reply);
}
