namespace ShardedKv.Client;

/// <summary>Options for one request of a <see cref="KvClient"/>.</summary>
public sealed record AskOptions
{
    /// <summary>
    /// An idempotency key for a write, of 1 to 255 visible ASCII characters. The same write with the same key is
    /// applied once, whichever client sends it, for the cluster's session lifetime (one hour by default). If it is
    /// null, the client uses the write's own id, or else a random key.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// The <see cref="KvAnswer.SessionToken"/> of the session's previous answer, which lets a read at the session tier
    /// see what the session has seen. If it is null, the client uses the token in the request's read tier, or starts a
    /// new session.
    /// </summary>
    public string? SessionToken { get; init; }

    /// <summary>Is told the idempotency key that the client has made for a write without one.</summary>
    internal Action<string>? KeyGenerated { get; init; }
}
