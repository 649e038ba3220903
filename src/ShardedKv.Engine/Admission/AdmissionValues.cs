using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Admission;

/// <summary>What a shell knows of a request when it arrives.</summary>
/// <param name="Refusal">The result of <see cref="RequestAdmission.Refusal"/>.</param>
/// <param name="Sender">The actor whose requests must stay in order; null if the client sends only this one.</param>
/// <param name="IsCharged">It got its memory before its body was read. A refusal now would waste that work.</param>
internal readonly record struct ArrivalFacts(string? Refusal, object? Sender, bool IsCharged);

/// <summary>What a request holds until it is answered.</summary>
/// <param name="Charged">Bytes of the clients' memory.</param>
/// <param name="Order">Null unless the request is kept in order with the others of its sender.</param>
internal readonly record struct AdmissionHold<TClient>(
    long Charged, OrderedRequest<TClient>? Order = null, AdmissionPlace Place = default);

/// <summary>The answer to a request that has waited, and that the router never got.</summary>
internal readonly record struct UnsentAnswer<TClient>(TClient Client, KvRequest Request, KvReply Reply);
