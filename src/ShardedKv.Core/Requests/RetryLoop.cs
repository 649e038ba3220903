namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It decides nothing: it gives the time and chance to the policy, and waits.
/// <summary>The attempts of one call. It needs no thread of the pool in a <see cref="BlockingCall"/>.</summary>
/// <param name="timeout">It runs from now. Null means no limit.</param>
/// <param name="time">Null means the real time.</param>
internal sealed class RetryLoop(RetryPolicy policy, TimeSpan? timeout = null, TimeProvider? time = null)
{
    private readonly long _began = (time ?? TimeProvider.System).GetTimestamp();
    private long _failures;

    /// <summary>The time for the next attempt.</summary>
    public TimeSpan Left => TimeSpan.FromTicks(Math.Max(
        RetryPolicy.AttemptMin.Ticks,
        ((timeout ?? TimeSpan.MaxValue) - (time ?? TimeProvider.System).GetElapsedTime(_began)).Ticks));

    /// <inheritdoc cref="RetryPolicy.PauseAfter"/>
    public TimeSpan? NextPause(KvReply? failure = null) =>
        policy.PauseAfter(failure, ++_failures, Left, Random.Shared.NextDouble());

    /// <summary>Pauses for a caller that makes the attempts itself and never gives up.</summary>
    public Task PauseAsync(KvReply? failure, CancellationToken cancellation) =>
        Task.Delay(NextPause(failure) ?? policy.PauseMax, time ?? BlockingCall.Time, cancellation);

    /// <summary>Sends the same request, with the same id, until the policy gives up.</summary>
    /// <returns>The last reply, or an earlier <see cref="OutcomeUnknown"/> that it does not settle.</returns>
    public Task<KvReply> AskAsync(IKvStore store, KvRequest request, CancellationToken cancellation) =>
        ContinueAsync(store, request, first: null, cancellation);

    /// <inheritdoc cref="AskAsync"/>
    /// <param name="first">The reply to an attempt that the caller has made itself; null if it has made none.</param>
    public async Task<KvReply> ContinueAsync(
        IKvStore store, KvRequest request, KvReply? first, CancellationToken cancellation)
    {
        var interrupt = policy.ReturnsWhenCancelled && request.IsWrite ? default : cancellation;
        var awaiting = policy.ReturnsWhenCancelled ? ConfigureAwaitOptions.SuppressThrowing : default;
        OutcomeUnknown? unknown = null;
        for (var left = timeout ?? TimeSpan.MaxValue; ; (left, first) = (Left, null))
        {
            var deadline = left < policy.AttemptMax ? left : policy.AttemptMax;
            var reply = first ?? await BlockingCall.AskAsync(store, request, deadline, interrupt).ConfigureAwait(false);
            if (policy.IsIdempotent && reply is ManyAnswered many)
            {
                reply = many.Replies.FirstOrDefault(policy.IsTemporary, reply);
            }

            unknown = reply as OutcomeUnknown ?? (policy.Settles(reply) ? null : unknown);
            if (reply.IsResult || NextPause(reply) is not { } pause)
            {
                return unknown ?? reply;
            }

            request = request.ForResend();
            await Task.Delay(pause, time ?? BlockingCall.Time, cancellation).ConfigureAwait(awaiting);
            if (policy.ReturnsWhenCancelled && cancellation.IsCancellationRequested)
            {
                return unknown ?? reply;
            }
        }
    }
}
