using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Waits for a store that is starting.</summary>
/// <remarks>
/// Until a node is ready, its health check says what it waits for, and so do the replies of failed requests. After 5 s
/// it also logs the reason as a warning.
/// </remarks>
public static class KvReadiness
{
    private static readonly Key ProbeKey = Key.FromText("ready");

    /// <summary>The time for the one read of a caller who does not want to wait. With less, a read is likely to end
    /// before the node's answer has arrived.</summary>
    private static readonly TimeSpan SingleReadMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Waits until the store serves requests. A new node may do so before its health check passes, because that check
    /// also waits until the cluster can lose another node.
    /// </summary>
    /// <remarks>A node or client node is asked for its health. Any other store, such as the HTTP client, is ready when
    /// it answers a read of the key <c>ready</c>.</remarks>
    /// <param name="timeout">
    /// How long to wait. Null waits until <paramref name="cancellation"/> is cancelled. Zero checks once, and gives a
    /// read one second.
    /// </param>
    /// <exception cref="KvUnavailableException">
    /// The time is over, or the node has ended. The message says what the store waits for, or why it has ended.
    /// </exception>
    /// <exception cref="KvRejectedException">The read was refused, for example for lack of rights.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is negative, and not infinite.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public static async Task WaitUntilReadyAsync(
        this IKvStore store, TimeSpan? timeout = null, CancellationToken cancellation = default)
    {
        var view = KvStore.Of(store);
        var limit = timeout is null || timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout.Value;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, nameof(timeout));
        cancellation.ThrowIfCancellationRequested();
        var retries = new RetryLoop(RetryPolicy.Default, limit);
        var isNode = IStoreInternals.Of(view).Readiness is not null;
        string? reason = null;
        while (true)
        {
            var time = CheckTime();
            if (await CheckAsync(view, Shorter(time, view.Timeout), cancellation).ConfigureAwait(false)
                is not { } unready)
            {
                return;
            }

            // The last reads get what little time is left. That they had no answer must not hide what a node has said.
            if (reason is null || time >= SingleReadMax || isNode)
            {
                reason = unready.Reason;
            }

            if (unready.IsFinal || retries.NextPause() is not { } pause)
            {
                var message = unready.IsFinal ? $"The store will not become ready: {reason}"
                    : limit == TimeSpan.Zero ? $"The store is not ready: {reason}"
                    : $"The store is not ready after {limit.TotalSeconds:0.###} s: {reason}";
                throw new KvUnavailableException(message, new Unavailable(reason));
            }

            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }

        // Even a single check needs time for its answer. A node gives that without waiting to become ready.
        TimeSpan CheckTime() => limit > TimeSpan.Zero ? retries.Left : isNode ? view.Timeout : SingleReadMax;
    }

    /// <inheritdoc cref="IReportsReadiness.IsStarting"/>
    internal static bool IsStarting(IKvStore store) => IStoreInternals.Of(store).Readiness is { IsStarting: true };

    /// <inheritdoc cref="IReportsReadiness.IsRestoring"/>
    internal static bool IsRestoring(IKvStore store) => IStoreInternals.Of(store).Readiness is { IsRestoring: true };

    /// <inheritdoc cref="IReportsReadiness.CheckAsync"/>
    internal static async Task<Unready?> CheckAsync(IKvStore store, TimeSpan wait, CancellationToken cancellation)
    {
        if (IStoreInternals.Of(store).Readiness is { } node)
        {
            return await node.CheckAsync(wait, cancellation).ConfigureAwait(false);
        }

        var probe = new Get(ProbeKey);
        var reply = await KvStore.LinearizableOf(store).AskAsync(probe, wait, cancellation).ConfigureAwait(false);
        if (reply.IsResult)
        {
            return null;
        }

        var failure = KvFailures.Of(KvFailures.Describe(probe), reply);
        return reply.MaySendAgain ? new Unready((reply as Unavailable)?.Reason ?? failure.Message) : throw failure;
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
