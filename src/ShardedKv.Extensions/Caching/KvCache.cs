using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Extensions.Caching;

/// <summary>A distributed cache whose entries are keys with a time to live.</summary>
/// <param name="prefix">Is joined to each key here rather than by a view, because a cache key may be empty.</param>
internal sealed class KvCache(KvStore store, string prefix, TimeProvider time) : IBufferDistributedCache
{
    public byte[]? Get(string key) => BlockingCall.Run(() => GetAsync(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await UseAsync(key, token).ConfigureAwait(false))?.ToArray();

    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        BlockingCall.Run(() => TryGetAsync(key, destination).AsTask());

    public async ValueTask<bool> TryGetAsync(
        string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        if (await UseAsync(key, token).ConfigureAwait(false) is not { } content)
        {
            return false;
        }

        destination.Write(content.Span);
        return true;
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        BlockingCall.Run(() => SetAsync(key, value, options));

    public Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        BlockingCall.Run(() => SetAsync(key, value, options).AsTask());

    public async ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var now = time.GetUtcNow();
        var lifetime = CacheLifetime.Of(options, now);
        var stored = new byte[CacheLifetime.HeaderBytes + value.Length];
        lifetime.Write(stored);
        value.CopyTo(stored.AsSpan(CacheLifetime.HeaderBytes));
        await store.WriteAsync(KeyOf(key), stored, null, lifetime.TimeToLive(now), token).ConfigureAwait(false);
    }

    public void Refresh(string key) => BlockingCall.Run(() => RefreshAsync(key));

    public Task RefreshAsync(string key, CancellationToken token = default) => UseAsync(key, token);

    public void Remove(string key) => BlockingCall.Run(() => RemoveAsync(key));

    public Task RemoveAsync(string key, CancellationToken token = default) =>
        store.SendAsync(new Delete(KeyOf(key)), token).AsTask();

    /// <summary>Reads an entry, and starts its sliding time again.</summary>
    private async Task<ReadOnlyMemory<byte>?> UseAsync(string key, CancellationToken cancellation)
    {
        var name = KeyOf(key);
        if (await store.ReadAsync(name, cancellation).ConfigureAwait(false) is not { } found)
        {
            return null;
        }

        // The store's time stands still in an outage, so a key can outlast the end of its entry.
        var now = time.GetUtcNow();
        if (CacheLifetime.Read(found.Value.Span) is not { } lifetime || lifetime.End <= now)
        {
            return null;
        }

        if (lifetime.NeedsRenewal(found.ExpiresIn, now))
        {
            await RenewAsync(name, found.Revision, lifetime.TimeToLive(now), cancellation).ConfigureAwait(false);
        }

        return found.Value[CacheLifetime.HeaderBytes..];
    }

    /// <summary>An entry that was written meanwhile has a lifetime of its own, and is left alone.</summary>
    private async Task RenewAsync(Key key, Revision read, TimeSpan? timeToLive, CancellationToken cancellation)
    {
        try
        {
            var renewal = new Transaction([new Compare(key, new IfRevision(read))], [new Expire(key, timeToLive)], []);
            await store.SendAsync(renewal, cancellation).ConfigureAwait(false);
        }
        catch (KvException failure) when (failure.Reply is ReadOnly)
        {
            // Full disks should not also stop the reads. The entry expires sooner.
        }
    }

    private Key KeyOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return TextKeys.Of(prefix + key);
    }
}
