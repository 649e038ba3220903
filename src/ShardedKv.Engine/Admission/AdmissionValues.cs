using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Admission;

/// <summary>Holds what the router's host knows about a request when it arrives.</summary>
/// <param name="Refusal">The result of <see cref="RequestAdmission.Refusal"/>.</param>
/// <param name="Sender">The actor whose requests must stay in order; null if the client sends only this one.</param>
/// <param name="IsCharged">Whether the request was charged for its memory before its body was read. Refusing it for
/// memory now would waste that work.</param>
internal readonly record struct ArrivalFacts(string? Refusal, object? Sender, bool IsCharged);

/// <summary>Records the resources that a request holds until it is answered.</summary>
/// <param name="ChargedBytes">The bytes that it holds of the clients' memory budget.</param>
/// <param name="Order">Null unless the request is kept in order with the others of its sender.</param>
internal readonly record struct AdmissionHold<TClient>(
    long ChargedBytes, OrderedRequest<TClient>? Order = null, AdmissionTicket Ticket = default)
{
    /// <summary>The bytes that it holds of <see cref="LaneLimits.UrgentBytesMax"/>.</summary>
    public long UrgentBytes { get; init; }
}

/// <summary>Holds the reply to a request that ended while it was queued, and so never reached the router.</summary>
internal readonly record struct UnsentAnswer<TClient>(TClient Client, KvRequest Request, KvReply Reply);
