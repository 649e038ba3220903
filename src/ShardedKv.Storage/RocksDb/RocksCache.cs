using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>The one block cache of a node's databases. It exists while one of them is open. Thread-safe.</summary>
internal sealed class RocksCache(long bytesMax)
{
    private readonly Lock gate = new();
    private long capacity = bytesMax;
    private nint cache;
    private int users;

    public int Users => Volatile.Read(ref users);

    public bool IsInUse => Users > 0;

    /// <summary>The native memory that it holds now.</summary>
    public long Bytes
    {
        get
        {
            lock (gate)
            {
                return users > 0 ? (long)rocksdb_cache_get_usage(cache) : 0;
            }
        }
    }

    public nint Enter()
    {
        lock (gate)
        {
            cache = users > 0 ? cache : rocksdb_cache_create_lru((nuint)capacity);
            users++;
            return cache;
        }
    }

    public void Leave()
    {
        lock (gate)
        {
            if (--users == 0)
            {
                rocksdb_cache_destroy(cache);
            }
        }
    }

    public void Limit(long bytes)
    {
        lock (gate)
        {
            if (users > 0 && bytes != capacity)
            {
                rocksdb_cache_set_capacity(cache, (nuint)bytes);
            }

            capacity = bytes;
        }
    }
}
