namespace ShardedKv.Core.Requests;

/// <summary>The store as those see it who read and write keys: one request, one answer. Safe to call from any thread, as many at once as you like.</summary>
/// <example>
/// <code>
/// var reply = await store.AskAsync(new Put(Key.FromText("owner"), "dave"u8.ToArray()));
/// if (reply is not Done) { /* reply says what happened instead, and MaySendAgain whether a retry is safe */ }
/// </code>
/// </example>
public interface IKvStore
{
    /// <summary>Has the request done and tells its outcome. Requests that are asked without waiting for each other may be done in any order.</summary>
    /// <param name="deadline">By which the answer comes, whatever it is: more than 0, at most a day. Null: as the store's settings have it.</param>
    /// <param name="cancellation">
    /// Ends the waiting and nothing else. A request that was asked before is not called back: a write may have been applied, or be applied yet. Who has to know gives it a
    /// <see cref="KvWrite.Id"/> and asks the same again.
    /// </param>
    /// <returns>
    /// What happened. A failure of the store is an answer, too, and no exception: <see cref="Unavailable"/>, <see cref="Busy"/> and the others where nothing was done,
    /// <see cref="OutcomeUnknown"/> where a write may have been.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The deadline is not between the two.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default);
}
