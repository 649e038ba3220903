using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Sends the many requests of an upload or a download, and retries each through elections and short outages.
/// </summary>
/// <param name="timeout">How long each request is tried. Null: <see cref="DefaultTimeout"/>.</param>
internal sealed class ObjectRequests(IKvStore store, TimeSpan? timeout = null)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BriefTry = TimeSpan.FromSeconds(1);
    private static readonly RetryPolicy Timed = new() { PauseMax = TimeSpan.FromSeconds(1), IsIdempotent = true };
    private static readonly RetryPolicy Untimed = Timed with { AttemptMax = null };

    /// <param name="request">Must be safe to repeat: a read, an idempotent write, or a write with an id.</param>
    public Task<KvReply> AskAsync(KvRequest request, CancellationToken cancellation) =>
        new RetryLoop(timeout is null ? Untimed : Timed, timeout ?? DefaultTimeout)
            .AskAsync(store, request, cancellation);

    /// <summary>Tries once and briefly: for a write that only frees space sooner.</summary>
    public Task TryAsync(KvWrite write) =>
        BlockingCall.AskAsync(store, write, timeout < BriefTry ? timeout : BriefTry, CancellationToken.None);
}
