using ShardedKv.Core.Requests;

namespace ShardedKv;

/// <summary>
/// A message for the store's region actor whose reply can be matched to it. The reply is one
/// <see cref="TaggedReply"/> with the same <see cref="Tag"/>.
/// </summary>
/// <param name="Request">The request.</param>
/// <param name="Tag">
/// Any object that tells you what the reply is for, such as a number, the request itself, or the actor that waits for
/// the result. If the region belongs to another actor system, Akka.NET must be able to serialize it.
/// </param>
public sealed record TaggedRequest(KvRequest Request, object Tag)
{
    /// <summary>The request.</summary>
    public KvRequest Request { get; } = Request ?? throw new ArgumentNullException(nameof(Request));

    /// <summary>The object that comes back in <see cref="TaggedReply.Tag"/>.</summary>
    public object Tag { get; } = Tag ?? throw new ArgumentNullException(nameof(Tag));

    /// <summary>
    /// How long the store keeps trying. Null uses <c>sharded-kv.request.deadline</c> (10 seconds).
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is not positive.</exception>
    public TimeSpan? Deadline
    {
        get;
        init => field = value <= TimeSpan.Zero
            ? throw new ArgumentOutOfRangeException(nameof(value), value, "The deadline must be positive.")
            : value;
    }
}

/// <summary>The reply to a <see cref="TaggedRequest"/>.</summary>
/// <param name="Reply">The reply that the request would get without a tag.</param>
/// <param name="Tag">The <see cref="TaggedRequest.Tag"/> of the request.</param>
public sealed record TaggedReply(KvReply Reply, object Tag)
{
    /// <summary>Returns the message that answers a request with this tag, or with none.</summary>
    internal static object Wrap(object? tag, KvReply reply) => tag is null ? reply : new TaggedReply(reply, tag);
}
