using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>What became of a request.</summary>
/// <param name="Reply">The same closed family that an embedding program gets. Its <see cref="KvReply.Mark"/> is null: over HTTP the session's token has it.</param>
public sealed record KvAnswer(KvReply Reply)
{
    /// <summary>The node's words for an error; null for a success, and when no node answered.</summary>
    public ProblemDocument? Problem { get; init; }

    /// <summary>What the session has seen up to now; null when nothing was seen. Goes with the session's next request.</summary>
    public string? SessionToken { get; init; }

    /// <summary>Under this key the same write can be sent again, and is done once: for an hour if the caller gave it, for half an hour if the client made it. Null for a read, where
    /// the cluster knows no such keys yet, and when the outcome of a write is known under a key of the client's, which the cluster then forgets.</summary>
    public string? IdempotencyKey { get; init; }
}

/// <summary>The caller gave a write up while it was under way: it may or may not be done.</summary>
public sealed class WriteCanceledException(string idempotencyKey, OperationCanceledException inner)
    : OperationCanceledException(
        "The write was canceled while in progress; it may or may not have been applied.",
        inner, inner.CancellationToken)
{
    /// <summary>The same write under this key says which.</summary>
    public string IdempotencyKey => idempotencyKey;
}
