using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Reads keys, and writes only if they have not changed since.</summary>
/// <remarks>
/// After a conflict these methods start again, so their callbacks can run several times and should have no other
/// effects. They throw a <see cref="KvConflictException"/> if the conflicts last until the store's deadline. Their
/// writes are retried as <see cref="KvWrites"/> describes. Of the calls that conflict with each other, the oldest goes
/// first.
/// </remarks>
public static class KvUpdates
{
    /// <summary>So many attempts are followed by no pause. The call waits for older ones instead, and its reads wait
    /// for locked keys.</summary>
    private const int EagerAttemptsMax = 3;

    /// <summary>While a call takes turns, its pause does not grow. Otherwise a call that has lost often would have the
    /// worst chance against the calls of other processes.</summary>
    private static readonly RetryPolicy InTurn = new() { PauseMax = RetryPolicy.Default.FirstPauseMax };

    /// <summary>Replaces the value of a key with a function of it, atomically. The key keeps its time to
    /// live, and the value keeps the properties that <typeparamref name="T"/> does not have.</summary>
    /// <remarks>
    /// If the new value is stored in parts, the key's time to live does not run while the parts are transferred.
    /// </remarks>
    /// <param name="update">
    /// Gets the current value, or the type's default if the key is absent. If it throws, nothing is changed.
    /// </param>
    /// <returns>The value that was stored.</returns>
    public static Task<T> UpdateAsync<T>(
        this IKvStore store, string key, Func<T?, T> update, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        var (view, name) = (KvStore.LinearizableOf(store), TextKeys.Of(key));
        return RepeatAsync(view, $"The update of '{name}'", TryAsync, cancellation);

        async Task<(bool, T)> TryAsync(UpdateTurns.Call call, UpdateReads reads)
        {
            if (!call.MayWrite([name], [name]))
            {
                return (false, default!);
            }

            var entry = await reads.ReadAsync(name, cancellation).ConfigureAwait(true);
            var readAt = Stopwatch.GetTimestamp();
            var serializer = view.Options.Serializer;
            var value = update(entry is null ? default : serializer.Decode<T>(key, entry.Value));
            var bytes = serializer.Update(name, typeof(T), entry?.Value, serializer.Encode(name, value));
            Condition unchanged = entry is null ? new IfAbsent() : new IfRevision(entry.Revision);
            if (entry?.ExpiresIn is null)
            {
                var written = await view.WriteAsync(name, bytes, unchanged, expiresAfter: null, cancellation)
                    .ConfigureAwait(false);
                return (written is not null, value);
            }

            var left = entry.ExpiresIn.Value - Stopwatch.GetElapsedTime(readAt);
            return (await view.OverwriteAsync(name, bytes, unchanged, left, cancellation).ConfigureAwait(false), value);
        }
    }

    /// <summary>
    /// Deletes a key and returns its value. Of several callers, exactly one gets it. A value that is not a
    /// <typeparamref name="T"/> stays in the store.
    /// </summary>
    /// <returns>The value, or the type's default if the key was absent.</returns>
    public static Task<T?> GetAndDeleteAsync<T>(
        this IKvStore store, string key, CancellationToken cancellation = default)
    {
        var (view, name) = (KvStore.LinearizableOf(store), TextKeys.Of(key));
        return RepeatAsync(view, $"The deletion of '{name}'", TryAsync, cancellation);

        // The request GetAndDelete would save a round trip, but it would lose a value that cannot be converted.
        async Task<(bool, T?)> TryAsync(UpdateTurns.Call call, UpdateReads reads)
        {
            if (!call.MayWrite([name], [name]))
            {
                return (false, default);
            }

            if (await reads.ReadAsync(name, cancellation).ConfigureAwait(false) is not { } entry)
            {
                return (true, default);
            }

            var value = view.Options.Serializer.Decode<T>(key, entry.Value);
            var deletion = new CompareAndDelete(name, new IfRevision(entry.Revision));
            var reply = await view.SendAsync(deletion, cancellation).ConfigureAwait(false);
            return (reply is not ConditionFailed, reply is Done ? value : default);
        }
    }

#pragma warning disable RS0026 // As with Task.Run, the overloads differ in the type of the callback.
    /// <summary>
    /// Runs a serializable transaction over any keys. All of its writes are applied at one instant, at which nothing
    /// that it has read has changed, and its lookups, listings and counts of collections would give the same results.
    /// Otherwise none of them is applied.
    /// </summary>
    /// <param name="body">Reads and writes through the transaction. If it throws, nothing is changed.</param>
    public static Task TransactAsync(
        this IKvStore store, Func<KvTransaction, Task> body, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        return store.TransactAsync(
            async transaction =>
            {
                await body(transaction).ConfigureAwait(false);
                return true;
            },
            cancellation);
    }

    /// <inheritdoc cref="TransactAsync(IKvStore, Func{KvTransaction, Task}, CancellationToken)"/>
    /// <returns>What <paramref name="body"/> returned in the attempt that was committed.</returns>
    public static Task<T> TransactAsync<T>(
        this IKvStore store, Func<KvTransaction, Task<T>> body, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        var view = KvStore.LinearizableOf(store);
        ImmutableArray<Key> readTogether = [];
        ImmutableArray<Compare> lastCompared = [];
        return CallSpans.Current is null ? RunAsync() : CallSpans.AroundAsync("transact", target: null, RunAsync);

        Task<T> RunAsync() => RepeatAsync(view, "The transaction", TryAsync, cancellation);

        async Task<(bool, T)> TryAsync(UpdateTurns.Call call, UpdateReads reads)
        {
            var transaction = new KvTransaction(view, reads, cancellation);
            await transaction.ReadAheadAsync(readTogether, atOneInstant: true).ConfigureAwait(true);
            T result;
            try
            {
                result = await body(transaction).ConfigureAwait(false);
                transaction.CheckAwaited();
            }
            catch (Exception failure) when (failure is not (KvUnavailableException or OperationCanceledException))
            {
                // The body may have failed only because it saw its keys at different instants.
                if (await transaction.AbortAsync().ConfigureAwait(false))
                {
                    throw;
                }

                return (false, default!);
            }

            readTogether = transaction.KeysToReadAhead();
            if (!transaction.HasTurn(call))
            {
                return (false, result);
            }

            // If nothing has changed, the last commit gave way in vain. This one waits, or readers could starve it.
            var compared = transaction.Comparisons();
            var mayGiveWay = call.TakesTurns && !compared.SequenceEqual(lastCompared);
            lastCompared = compared;
            return (await transaction.CommitAsync(call, mayGiveWay).ConfigureAwait(false), result);
        }
    }
#pragma warning restore RS0026

    private static async Task<T> RepeatAsync<T>(
        KvStore store,
        string what,
        Func<UpdateTurns.Call, UpdateReads, Task<(bool IsDone, T Result)>> attempt,
        CancellationToken cancellation)
    {
        var inTurn = new RetryLoop(InTurn, store.Timeout);
        var backingOff = new RetryLoop(RetryPolicy.Default, store.Timeout);
        var wasStarting = KvReadiness.IsStarting(store);
        using var call = UpdateTurns.Shared.Begin(store.Options.Prefix, store.Timeout);
        using var reads = new UpdateReads(store, call);
        for (var attempts = 1; ; attempts++)
        {
            // The caller's context is kept, because the callback may use the state of an actor or a window.
            if (await attempt(call, reads).ConfigureAwait(true) is (true, var result))
            {
                return result;
            }

            // All instances may seed the same value, as soon as their long wait for the cluster is over.
            if (wasStarting && attempts == 1)
            {
                backingOff = new RetryLoop(RetryPolicy.Default, store.Timeout);
            }

            var pause = (call.TakesTurns ? inTurn : backingOff).NextPause() ?? throw new KvConflictException(
                attempts == 1
                    ? $"{what} was not applied, because another writer interfered, and the timeout left no time for "
                        + "a second attempt. Try again, or raise the timeout."
                    : $"{what} was not applied, because other writers interfered with all of its {attempts} attempts. "
                        + "Try again, or have the writers take a lock.");
            call.Lost();
            await call.WaitAsync(call.TakesTurns && attempts <= EagerAttemptsMax ? TimeSpan.Zero : pause, cancellation)
                .ConfigureAwait(true);
            reads.BeginRetry();
        }
    }
}
