using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Locks that are renewed for as long as they are used.</summary>
/// <example>
/// <code>
/// await using var held = await store.LockAsync(Key.FromText("nightly-report"));
/// await WriteReportAsync(held.Lost);
/// await store.AskAsync(new Put(Key.FromText("reported"), today) { Holding = held.Token });
/// </code>
/// </example>
public static class KvStoreLocks
{
    /// <summary>How long a lock outlasts its holder, unless the holder says something else.</summary>
    public static readonly TimeSpan Usual = TimeSpan.FromSeconds(15);

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
    /// <summary>Waits for a lock, in the order of arrival and through outages of the store.</summary>
    /// <param name="name">Locks have names of their own: a key of the same name is something else.</param>
    /// <param name="lasts">How long the lock outlasts a holder that is gone; it is renewed in a third of that. Null: <see cref="Usual"/>.</param>
    /// <returns>The lock, until it is disposed.</returns>
    /// <exception cref="LockException">The store refuses it.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled. The place in the line is given up.</exception>
    public static async Task<HeldLock> LockAsync(this IKvStore store, Key name, TimeSpan? lasts = null, CancellationToken cancellation = default)
    {
        var request = new AcquireLock(name, LockHolder.New(), lasts ?? Usual);
        try
        {
            while (true)
            {
                var asked = TimeProvider.System.GetTimestamp();
                var reply = await store.AskPatientlyAsync(request, cancellation).ConfigureAwait(false);
                switch (reply)
                {
                    case LockHeld held:
                        return new HeldLock(store, request, held, asked, TimeProvider.System);
                    case LockTaken or { MaySendAgain: true }:
                        break;
                    default:
                        throw new LockException(reply);
                }
            }
        }
        catch (OperationCanceledException)
        {
            await ReleaseAsync(store, request).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The same without waiting.</summary>
    /// <returns>Null: somebody else has the lock.</returns>
    /// <exception cref="LockException">The store refuses it, or cannot say who has it.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async Task<HeldLock?> TryLockAsync(this IKvStore store, Key name, TimeSpan? lasts = null, CancellationToken cancellation = default)
    {
        var request = new AcquireLock(name, LockHolder.New(), lasts ?? Usual) { Waits = false };
        var asked = TimeProvider.System.GetTimestamp();
        var reply = await store.AskAsync(request, null, cancellation).ConfigureAwait(false);
        if (reply is OutcomeUnknown)
        {
            await ReleaseAsync(store, request).ConfigureAwait(false);
        }

        return reply switch
        {
            LockHeld held => new HeldLock(store, request, held, asked, TimeProvider.System),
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

/// <summary>A lock could not be had.</summary>
/// <param name="reply">What the store said.</param>
public sealed class LockException(KvReply reply) : Exception(reply switch
{
    Rejected refused => $"The store gives no such lock: {refused.Detail}",
    Unavailable { Reason: var why } => $"Nobody can say who has the lock: {why}",
    OutcomeUnknown { Reason: var why } => $"Nobody can say who has the lock: {why}",
    ReadOnly { Reason: var why } => $"The lock cannot be acquired: {why}",
    Busy => "The lock cannot be acquired now, because the store is busy. Try again later.",
    _ => $"Nobody can say who has the lock: {reply}",
})
{
    public KvReply Reply { get; } = reply;
}
