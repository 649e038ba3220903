using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>
/// The result of a request that a <see cref="KvClient"/> sent: the store's reply, and details from HTTP.
/// </summary>
/// <remarks>
/// <para>
/// The client reports an absent key or a failed condition only if the store itself said so. A 404 or a redirect from
/// another server, such as a proxy, becomes <c>Unavailable</c>, and its 5xx leaves the outcome of a write unknown. A
/// problem that only a later version knows becomes <c>Unavailable</c> for a read and <c>OutcomeUnknown</c> for a write.
/// </para>
/// <para>
/// The statuses 401 and 403 become <c>Rejected</c>, with the reason <c>Unauthenticated</c> or <c>Forbidden</c>. Watches
/// and waits for locks then end, and a held lock is lost at its next renewal. If an earlier attempt of a write may have
/// been applied, the reply is <c>OutcomeUnknown</c> instead. Send that write again as the same user.
/// </para>
/// <para>
/// After the status 429, the client waits for <c>Retry-After</c> and tries again. If that would pass the timeout, the
/// reply is <c>Busy</c>.
/// </para>
/// </remarks>
/// <param name="Reply">
/// The reply, of the same types that an embedded store returns. Its <see cref="KvReply.Mark"/> is always null; use
/// <see cref="SessionToken"/> instead.
/// </param>
public sealed record KvAnswer(KvReply Reply)
{
    /// <summary>The HTTP error response. It is null after a success, and if no node answered.</summary>
    public ProblemDocument? Problem { get; init; }

    /// <summary>
    /// A token for everything that the session has seen so far, or null if it has seen nothing. Pass it as
    /// <see cref="AskOptions.SessionToken"/> with the session's next request.
    /// </summary>
    public string? SessionToken { get; init; }

    /// <summary>
    /// The key with which you can safely send the same write again, as <see cref="AskOptions.IdempotencyKey"/>. With
    /// the default session lifetime it is valid for an hour if you supplied it, and for half an hour if the client
    /// generated it.
    /// </summary>
    /// <remarks>
    /// A generated key is only returned if the write's outcome is unknown. The key is null for a read, and while the
    /// cluster has nodes that do not support idempotency keys.
    /// </remarks>
    public string? IdempotencyKey { get; init; }
}

/// <summary>
/// The caller cancelled a write while it was in progress. The write may or may not have been applied.
/// </summary>
public sealed class WriteCanceledException(string idempotencyKey, OperationCanceledException inner)
    : OperationCanceledException(
        "The write was canceled while in progress; it may or may not have been applied.",
        inner, inner.CancellationToken)
{
    /// <summary>
    /// The write's idempotency key. To learn the outcome, send the same write again with this as
    /// <see cref="AskOptions.IdempotencyKey"/>.
    /// </summary>
    public string IdempotencyKey => idempotencyKey;
}
