using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Reads and writes the bytes of a value, whether it is small or stored in parts.</summary>
internal static class StoredValues
{
    /// <returns>Null if the key is absent.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<Found?> ReadAsync(
        this KvStore store, Key key, CancellationToken cancellation, ReadTurn? turn = null)
    {
        if (store.Options.Fence is not null)
        {
            // This shuts out earlier holders. A get with the token would too, but it cannot return long values or TTLs.
            var fenced = new Transaction([new Compare(key, new IfPresent())], [], []);
            await store.SendAsync(fenced, cancellation).ConfigureAwait(false);
            store = new KvStore(store.Whole, store.Options with { Fence = null, Tier = null });
        }

        var found = await store.SendAsync(new Get(key).WithTurn(turn), cancellation).ConfigureAwait(false) as Found;
        return found is not null && ObjectHead.IsHead(found.Value.Span)
            ? found with { Value = await store.ContentOfAsync(key, found.Value, cancellation).ConfigureAwait(false) }
            : found;
    }

    /// <param name="value">What a get, a scan or a watch returned.</param>
    public static async ValueTask<ReadOnlyMemory<byte>> ContentOfAsync(
        this KvStore store, Key key, ReadOnlyMemory<byte> value, CancellationToken cancellation)
    {
        if (ObjectHead.Of(value) is not { } head)
        {
            return value;
        }

        var content = new byte[CheckedLength(key, head.Length)];
        try
        {
            using var stream = KvStoreObjects.OpenWith(new ObjectRequests(store.Whole, store.Timeout), value);
            await stream.ReadExactlyAsync(content, cancellation).ConfigureAwait(false);
            return content;
        }
        catch (ObjectException failure)
        {
            throw KvFailures.Of($"The read of the large value of '{key}'", failure);
        }
    }

    /// <returns>The new revision, or null if the condition did not hold.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<Revision?> WriteAsync(
        this KvStore store,
        Key key,
        ReadOnlyMemory<byte> value,
        Condition? condition,
        TimeSpan? expiresAfter,
        CancellationToken cancellation)
    {
        if (expiresAfter is { } time && !ExpiryBounds.Hold(time))
        {
            throw KvFailures.Of($"The write of '{TextKeys.Excerpt(key)}'", Rejections.Of(RejectReason.ExpiryBounds));
        }

        if (CheckedLength(key, value.Length) <= StoreLimits.ValueBytesCeiling)
        {
            KvWrite write = condition is null
                ? new Put(key, value) { ExpiresAfter = expiresAfter }
                : new CompareAndSet(key, condition, value) { ExpiresAfter = expiresAfter };
            try
            {
                return (await store.SendAsync(write, cancellation).ConfigureAwait(false) as Done)?.Revision;
            }
            catch (KvRejectedException refusal)
                when (refusal.Reason == RejectReason.ValueBounds && value.Length > KvStoreObjects.PartBytes)
            {
                // The cluster has a lower limit than the default, so this value needs parts too.
            }
        }

        var options = new ObjectPut { Condition = condition, ExpiresAfter = expiresAfter, Timeout = store.Timeout };
        return await UploadAsync(store, key, value, options, cancellation).ConfigureAwait(false);
    }

    /// <summary>Replaces a value and keeps the key's time to live.</summary>
    /// <param name="left">That time, for the writes that have to set it again: those of a value in parts, and those
    /// to a cluster that does not know <see cref="Overwrite"/> yet.</param>
    /// <returns>False if the condition did not hold.</returns>
    public static async Task<bool> OverwriteAsync(
        this KvStore store,
        Key key,
        ReadOnlyMemory<byte> value,
        Condition condition,
        TimeSpan left,
        CancellationToken cancellation)
    {
        if (value.Length <= StoreLimits.ValueBytesCeiling)
        {
            try
            {
                var write = new Transaction([new Compare(key, condition)], [new Overwrite(key, value)], []);
                return await store.SendAsync(write, cancellation).ConfigureAwait(false)
                    is TransactionDone { Conflict: null };
            }
            catch (KvRejectedException refusal) when (refusal.Reason is not RejectReason.LockLost)
            {
                // Nothing was done. If the cause is neither of the two, the next write reports it.
            }
        }

        var after = TimeSpan.FromMilliseconds(Math.Max(1, left.TotalMilliseconds));
        return await store.WriteAsync(key, value, condition, after, cancellation).ConfigureAwait(false) is not null;
    }

    private static async Task<Revision?> UploadAsync(
        KvStore store, Key key, ReadOnlyMemory<byte> value, ObjectPut options, CancellationToken cancellation)
    {
        var what = $"The write of the large value of '{key}'";
        var bytes = MemoryMarshal.TryGetArray(value, out var segment) ? segment : new(value.ToArray());
        using var content = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
        try
        {
            var reply = await store.PutObjectAsync(key, content, options, cancellation).ConfigureAwait(false);
            return reply.IsResult ? (reply as Done)?.Revision : throw KvFailures.Of(what, reply);
        }
        catch (ObjectException failure)
        {
            throw KvFailures.Of(what, failure);
        }
    }

    private static int CheckedLength(Key key, long length) => length <= KvStore.ValueBytesMax
        ? (int)length
        : throw new KvValueException(
            $"The value of '{key}' has {length} bytes, and the typed methods take at most {KvStore.ValueBytesMax}. "
            + "Stream it with PutObjectAsync and OpenObjectAsync.");
}
