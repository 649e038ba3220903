using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>
/// A message for the store's region actor that gives a request its own deadline. The reply is one
/// <see cref="KvReply"/>.
/// </summary>
/// <param name="Request">
/// The request. Sent without this wrapper, it gets the deadline in <c>sharded-kv.request.deadline</c> (10 seconds).
/// </param>
/// <param name="Deadline">
/// How long the store keeps trying; it must be positive. When it passes, the reply is a failure such as
/// <see cref="Unavailable"/>, or <see cref="OutcomeUnknown"/> for a write that may have been applied. Give <c>Ask</c> a
/// longer timeout than this.
/// </param>
public sealed record RegionRequest(KvRequest Request, TimeSpan Deadline)
{
    /// <summary>
    /// The source under which metrics count this request. The default is <see cref="RequestDoor.Actor"/>.
    /// </summary>
    public RequestDoor Door { get; init; }
}
