using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>A state of a database, with the options that read it. Use them only during a <see cref="RocksCall"/>.
/// </summary>
/// <remarks>A native snapshot ends with its connection. If the database has not changed, one of the next connection
/// shows the same rows and takes its place.</remarks>
/// <param name="changes">The number of changes that were complete before the snapshot was taken.</param>
internal sealed class RocksSnapshot(long changes)
{
    // At this tier, a read that would need a file fails instead.
    private const int BlockCacheTier = 1;

    private nint handle;

    public long Changes => changes;

    public nint Options { get; private set; }

    public nint CacheOnlyOptions { get; private set; }

    /// <summary>These add no block to the cache.</summary>
    public nint PassingOptions { get; private set; }

    public void Attach(RocksConnection connection)
    {
        handle = rocksdb_create_snapshot(connection.Handle);
        (Options, CacheOnlyOptions, PassingOptions) = (CreateOptions(), CreateOptions(), CreateOptions());
        rocksdb_readoptions_set_fill_cache(PassingOptions, 0);
        rocksdb_readoptions_set_read_tier(CacheOnlyOptions, BlockCacheTier);
    }

    public void Detach(RocksConnection connection)
    {
        rocksdb_readoptions_destroy(Options);
        rocksdb_readoptions_destroy(CacheOnlyOptions);
        rocksdb_readoptions_destroy(PassingOptions);
        rocksdb_release_snapshot(connection.Handle, handle);
    }

    /// <returns>Native options, which the caller destroys.</returns>
    public nint CreateOptions()
    {
        var created = rocksdb_readoptions_create();
        rocksdb_readoptions_set_snapshot(created, handle);
        return created;
    }
}
