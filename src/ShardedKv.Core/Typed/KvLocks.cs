using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Distributed locks, with strings as their names.</summary>
public static class KvLocks
{
#pragma warning disable RS0026 // The overloads differ in a required parameter, so that the token needs no name.
    /// <summary>
    /// Waits for a lock, through outages too, and renews it until it is disposed. Use
    /// <see cref="KvViews.WithLock"/> for the reads and writes that it protects.
    /// </summary>
    /// <param name="name">The lock's name. A key with the same name is not affected.</param>
    public static Task<HeldLock> LockAsync(
        this IKvStore store, string name, CancellationToken cancellation = default) =>
        store.LockAsync(name, KvStoreLocks.Usual, cancellation);

    /// <inheritdoc cref="LockAsync(IKvStore, string, CancellationToken)"/>
    /// <param name="lasts">How long the lock stays taken after its holder has crashed. The default is 15 s.</param>
    public static Task<HeldLock> LockAsync(
        this IKvStore store, string name, TimeSpan lasts, CancellationToken cancellation = default) =>
        AcquiredAsync(name, KvStore.Of(store).LockAsync(TextKeys.Of(name), lasts, cancellation));

    /// <summary>Takes a lock if it is free, and renews it until it is disposed. It makes one attempt.</summary>
    /// <returns>The lock, or null if another holder has it.</returns>
    public static Task<HeldLock?> TryLockAsync(
        this IKvStore store, string name, CancellationToken cancellation = default) =>
        store.TryLockAsync(name, KvStoreLocks.Usual, cancellation);

    /// <inheritdoc cref="TryLockAsync(IKvStore, string, CancellationToken)"/>
    /// <param name="lasts">How long the lock stays taken after its holder has crashed. The default is 15 s.</param>
    public static Task<HeldLock?> TryLockAsync(
        this IKvStore store, string name, TimeSpan lasts, CancellationToken cancellation = default) =>
        AcquiredAsync(name, KvStore.Of(store).TryLockAsync(TextKeys.Of(name), lasts, cancellation));
#pragma warning restore RS0026

    private static async Task<T> AcquiredAsync<T>(string name, Task<T> acquiring)
    {
        try
        {
            return await acquiring.ConfigureAwait(false);
        }
        catch (LockException failure)
        {
            throw KvFailures.Of($"The request for the lock '{TextKeys.Of(name)}'", failure.Reply);
        }
    }
}
