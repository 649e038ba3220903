namespace ShardedKv.Core.Requests;

/// <summary>
/// Reads and writes keys: send a <see cref="KvRequest"/> and get one <see cref="KvReply"/>. Implementations are
/// thread-safe and accept any number of concurrent calls.
/// </summary>
/// <example>
/// <code>
/// var reply = await store.AskAsync(new Put(Key.FromText("owner"), "dave"u8.ToArray()));
/// if (reply is not Done) { /* The write failed. reply.MaySendAgain says whether a retry is safe. */ }
/// </code>
/// </example>
public interface IKvStore
{
    /// <summary>Sends a request and returns its reply. Concurrent requests may be applied in any order.</summary>
    /// <param name="request">The request. Each request type documents its replies.</param>
    /// <param name="deadline">
    /// How long the store keeps trying, retries included: more than zero and at most one day. Null uses the store's
    /// default, which for an embedded store is <c>sharded-kv.request.deadline</c> (10 seconds).
    /// </param>
    /// <param name="cancellation">
    /// Stops waiting for the reply, but does not undo the request: a write may already have been applied, or may be
    /// applied later. To learn its outcome, give the write a <see cref="KvWrite.Id"/> and send it again.
    /// </param>
    /// <returns>
    /// The reply. A failure of the store is a reply too, not an exception; see <see cref="KvReply"/>.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// An embedded store was given a deadline outside that range.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default);
}
