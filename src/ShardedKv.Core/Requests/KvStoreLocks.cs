using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Distributed locks that are renewed automatically until they are disposed.</summary>
/// <example>
/// <code>
/// await using var held = await store.LockAsync(Key.FromText("nightly-report"));
/// await WriteReportAsync(held.Lost);
/// await store.AskAsync(new Put(Key.FromText("reported"), today) { Holding = held.Token });
/// </code>
/// </example>
public static class KvStoreLocks
{
    /// <summary>The default time to live of a lock: 15 seconds.</summary>
    public static readonly TimeSpan Usual = TimeSpan.FromSeconds(15);

    private static readonly RetryPolicy Waiting = RetryPolicy.Patient with { ReturnsWhenCancelled = true };

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
    /// <summary>
    /// Waits for a lock in first-come, first-served order, and renews it until it is disposed. The wait has no timeout
    /// and continues through outages of the store.
    /// </summary>
    /// <param name="store">The store that keeps the lock.</param>
    /// <param name="name">
    /// The lock's name. Locks and keys are separate, so a key with the same name is not affected.
    /// </param>
    /// <param name="lasts">
    /// The lock's time to live, which is how long it stays taken after its holder crashes. It is renewed after each
    /// third of this time. Null uses <see cref="Usual"/> (15 seconds).
    /// </param>
    /// <returns>The lock. Dispose it to release it.</returns>
    /// <exception cref="LockException">
    /// The store rejected the request, for example because the lock's queue is full.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="cancellation"/> was cancelled. The caller has left the queue.
    /// </exception>
    public static async Task<HeldLock> LockAsync(this IKvStore store, Key name, TimeSpan? lasts = null, CancellationToken cancellation = default)
    {
        var request = new AcquireLock(name, LockHolder.New(), lasts ?? Usual) { Label = LockLabels.OfThisProcess };
        Task<KvReply>? asking = null;
        try
        {
            while (true)
            {
                cancellation.ThrowIfCancellationRequested();
                var asked = WakingTime.Best.GetTimestamp();
                asking = new RetryLoop(Waiting).AskAsync(store, request, cancellation);
                switch (await asking.WaitAsync(cancellation).ConfigureAwait(false))
                {
                    case LockHeld held:
                        return new HeldLock(store, request, held, asked, WakingTime.Best);
                    case LockTaken or { MaySendAgain: true }:
                        break;
                    case var refusal:
                        throw new LockException(refusal);
                }
            }
        }
        catch (OperationCanceledException)
        {
            _ = asking is { IsCompleted: false } ? ReleaseAfterAsync(asking) : null;
            await ReleaseAsync(store, request).ConfigureAwait(false);
            throw;
        }

        // The region goes on with the request, and joins the line again. Nobody would use or release what it gets.
        async Task ReleaseAfterAsync(Task abandoned)
        {
            await abandoned.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ReleaseAsync(store, request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Acquires a lock if it is free, without waiting, and renews it until it is disposed.</summary>
    /// <param name="store">The store that keeps the lock.</param>
    /// <param name="name">
    /// The lock's name. Locks and keys are separate, so a key with the same name is not affected.
    /// </param>
    /// <param name="lasts">
    /// The lock's time to live without a renewal. Null uses <see cref="Usual"/> (15 seconds).
    /// </param>
    /// <returns>The lock, or null if another holder has it.</returns>
    /// <exception cref="LockException">The store rejected the request, or is busy or unavailable.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public static async Task<HeldLock?> TryLockAsync(this IKvStore store, Key name, TimeSpan? lasts = null, CancellationToken cancellation = default)
    {
        var request = new AcquireLock(name, LockHolder.New(), lasts ?? Usual)
        {
            Waits = false,
            Label = LockLabels.OfThisProcess,
        };
        var asked = WakingTime.Best.GetTimestamp();
        var reply = await store.AskAsync(request, null, cancellation).ConfigureAwait(false);
        if (reply is OutcomeUnknown)
        {
            await ReleaseAsync(store, request).ConfigureAwait(false);
        }

        return reply switch
        {
            LockHeld held => new HeldLock(store, request, held, asked, WakingTime.Best),
            LockTaken => null,
            _ => throw new LockException(reply),
        };
    }

    /// <summary>Whoever cannot be told loses the lock, or the place, by its time.</summary>
    internal static async Task ReleaseAsync(IKvStore store, AcquireLock request)
    {
        try
        {
            await store.AskAsync(new ReleaseLock(request.Key, request.Holder), TimeSpan.FromSeconds(5)).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // The store of a program that ends.
        }
    }
#pragma warning restore RS0030
}

/// <summary>A lock could not be acquired because the store rejected the request or did not answer.</summary>
/// <param name="reply">The failure reply.</param>
public sealed class LockException(KvReply reply) : Exception(reply switch
{
    Rejected refused => $"The store rejected the lock request: {refused.Detail}",
    Unavailable { Reason: var why } => $"Cannot determine who holds the lock: {why}",
    OutcomeUnknown { Reason: var why } => $"Cannot determine who holds the lock: {why}",
    ReadOnly { Reason: var why } => $"The lock cannot be acquired: {why}",
    Busy => "The lock cannot be acquired now, because the store is busy. Try again later.",
    _ => $"Cannot determine who holds the lock: {reply}",
})
{
    /// <summary>The store's failure reply.</summary>
    public KvReply Reply { get; } = reply;
}
