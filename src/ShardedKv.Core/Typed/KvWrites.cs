using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Typed writes.</summary>
/// <remarks>
/// Each write is retried until the store's deadline, and is applied at most once. If it fails,
/// <see cref="KvException.MayHaveBeenApplied"/> says whether it can have taken effect. Cancellation stops the waiting
/// and the retries, but the write may still be applied.
/// </remarks>
public static class KvWrites
{
#pragma warning disable RS0026 // The overloads differ in a required parameter, so that the token needs no name.
    /// <summary>Stores a value, and removes any time to live that the key had.</summary>
    /// <returns>The key's new revision.</returns>
    public static Task<Revision> PutAsync<T>(
        this IKvStore store, string key, T value, CancellationToken cancellation = default) =>
        store.PutAsync(key, value, expiresAfter: null, cancellation);

    /// <summary>Stores a value that expires.</summary>
    /// <param name="expiresAfter">The key's time to live, or null for none.</param>
    /// <returns>The key's new revision.</returns>
    public static async Task<Revision> PutAsync<T>(
        this IKvStore store, string key, T value, TimeSpan? expiresAfter, CancellationToken cancellation = default) =>
        (await WriteAsync(store, key, value, null, expiresAfter, cancellation).ConfigureAwait(false))!.Value;

    /// <summary>Adds 1 to a counter. An absent key counts as 0.</summary>
    /// <returns>The counter's new value.</returns>
    public static Task<long> IncrementAsync(
        this IKvStore store, string key, CancellationToken cancellation = default) =>
        store.IncrementAsync(key, 1, cancellation);

    /// <summary>
    /// Adds a number, which may be negative, to a counter. An absent key counts as 0, and the key keeps its time to
    /// live. The counter is stored as decimal text, which the JSON serializer reads as a <see cref="long"/>.
    /// </summary>
    /// <returns>The counter's new value.</returns>
    public static async Task<long> IncrementAsync(
        this IKvStore store, string key, long by, CancellationToken cancellation = default) =>
        ((Counted)await SendAsync(store, new Increment(TextKeys.Of(key), by), cancellation).ConfigureAwait(false))
            .Value;
#pragma warning restore RS0026

    /// <summary>Stores a value only if the key is absent.</summary>
    /// <param name="expiresAfter">The key's time to live, or null for none.</param>
    /// <returns>False if the key exists.</returns>
    public static async Task<bool> TryAddAsync<T>(
        this IKvStore store,
        string key,
        T value,
        TimeSpan? expiresAfter = null,
        CancellationToken cancellation = default) =>
        await WriteAsync(store, key, value, new IfAbsent(), expiresAfter, cancellation).ConfigureAwait(false)
            is not null;

    /// <summary>Stores a value only if the key has not changed since you read it. Like any update, it keeps the stored
    /// properties that <typeparamref name="T"/> does not have.</summary>
    /// <param name="expected">The <see cref="KvEntry{T}.Revision"/> that you read.</param>
    /// <param name="expiresAfter">The key's new time to live, or null for none.</param>
    /// <returns>False if the key has another revision, or is absent.</returns>
    public static async Task<bool> TryReplaceAsync<T>(
        this IKvStore store,
        string key,
        T value,
        Revision expected,
        TimeSpan? expiresAfter = null,
        CancellationToken cancellation = default)
    {
        var (view, name) = (KvStore.LinearizableOf(store), TextKeys.Of(key));
        var serializer = view.Options.Serializer;
        var bytes = serializer.Encode(name, value);
        if (serializer.KeepsUnknown(typeof(T)))
        {
            // The revision may have come from another process, as an ETag does, so only the store has the old value.
            var stored = await view.ReadAsync(name, cancellation).ConfigureAwait(false);
            if (stored?.Revision != expected)
            {
                return false;
            }

            bytes = serializer.Update(name, typeof(T), stored.Value, bytes);
        }

        return await view.WriteAsync(name, bytes, new IfRevision(expected), expiresAfter, cancellation)
            .ConfigureAwait(false) is not null;
    }

    /// <summary>Deletes a key.</summary>
    /// <returns>False if the key was absent.</returns>
    public static async Task<bool> DeleteAsync(
        this IKvStore store, string key, CancellationToken cancellation = default) =>
        await SendAsync(store, new Delete(TextKeys.Of(key)), cancellation).ConfigureAwait(false) is Done;

    /// <summary>Deletes all keys that begin with a prefix. It works in steps, so it is not atomic.</summary>
    /// <param name="prefix">It must not be empty, so that a forgotten setting does not delete everything.</param>
    /// <returns>The number of deleted keys.</returns>
    public static async Task<long> DeletePrefixAsync(
        this IKvStore store, string prefix, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        var request = new DeleteRange(TextKeys.RangeOf(prefix));
        return ((RangeDeleted)await SendAsync(store, request, cancellation).ConfigureAwait(false)).Count;
    }

    /// <summary>Sets or removes the time to live of a key.</summary>
    /// <param name="after">The new time to live, or null for none.</param>
    /// <returns>False if the key is absent.</returns>
    public static async Task<bool> ExpireAsync(
        this IKvStore store, string key, TimeSpan? after, CancellationToken cancellation = default) =>
        await SendAsync(store, new Expire(TextKeys.Of(key), after), cancellation).ConfigureAwait(false) is Done;

    private static ValueTask<KvReply> SendAsync(IKvStore store, KvWrite write, CancellationToken cancellation) =>
        KvStore.Of(store).SendAsync(write, cancellation);

    private static ValueTask<Revision?> WriteAsync<T>(
        IKvStore store, string key, T value, Condition? condition, TimeSpan? expiry, CancellationToken cancellation)
    {
        var (view, name) = (KvStore.Of(store), TextKeys.Of(key));
        return view.WriteAsync(name, view.Options.Serializer.Encode(name, value), condition, expiry, cancellation);
    }
}
