using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Has one database delete its obsolete files one at a time, with pauses between them. One caller.
/// </summary>
/// <remarks>A file system that discards freed blocks holds up the journal's syncs while it does so. A compaction or a
/// shard that has moved away leaves dozens of files at once, and a write would wait behind several of them. Until its
/// turn a file has the suffix ".trash", and RocksDB deletes any that are left when it opens the database.
/// Databases do not share this, because RocksDB also keeps the state of a full disk in it.</remarks>
internal sealed class DeletionPace : IDisposable
{
    /// <summary>A smaller store has little to delete, and is spared the thread that the pauses need.</summary>
    public const long StoreBytesMin = 32L << 20;

    /// <summary>With less free space than this, files are deleted at once.</summary>
    public const long FreeBytesMin = 2L << 30;

    public const long BytesPerSecondMin = 64L << 20;

    /// <summary>The pace rises so that what is waiting takes no longer than this.</summary>
    public const int BacklogSecondsMax = 15;

    private const long Unlimited = 0;

    private readonly nint manager;
    private long rate = Unlimited;
    private bool isInUse;

    /// <param name="options">Of a database that is about to be opened.</param>
    public DeletionPace(nint options)
    {
        var environment = rocksdb_create_default_env();
        manager = rocksdb_sst_file_manager_create(environment);
        rocksdb_env_destroy(environment);

        // By default the pauses end when a quarter of the store is waiting, as it may be after a move.
        rocksdb_sst_file_manager_set_max_trash_db_ratio(manager, double.PositiveInfinity);
        rocksdb_options_set_sst_file_manager(options, manager);
    }

    /// <summary>Rates are in bytes per second, and 0 means no pauses.</summary>
    /// <remarks>A rate is not lowered for a backlog that shrinks, which would then take far longer.</remarks>
    public static long NextRate(long present, long waitingBytes, long freeBytes) =>
        freeBytes < FreeBytesMin
            ? Unlimited
            : Math.Max(waitingBytes / BacklogSecondsMax, Math.Max(BytesPerSecondMin, waitingBytes > 0 ? present : 0));

    /// <summary>Adapts the pace to the backlog and to the disk.</summary>
    /// <returns>Whether files are waiting to be deleted.</returns>
    public bool Adapt(long storeBytes, Func<long> freeBytes)
    {
        isInUse = isInUse || (storeBytes >= StoreBytesMin && CanStartThread());
        if (!isInUse)
        {
            return false;
        }

        var waitingBytes = (long)rocksdb_sst_file_manager_get_total_trash_size(manager);
        rate = NextRate(rate, waitingBytes, freeBytes());
        rocksdb_sst_file_manager_set_delete_rate_bytes_per_second(manager, rate);
        return waitingBytes > 0;
    }

    public void Dispose() => rocksdb_sst_file_manager_destroy(manager);

    /// <summary>RocksDB starts a thread for the first pauses, and ends the process if it cannot.</summary>
    private static bool CanStartThread()
    {
        try
        {
            var thread = new Thread(() => { }) { IsBackground = true };
            thread.Start();
            thread.Join();
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }
}
