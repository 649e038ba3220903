using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>Bounds of one replica's store. It holds up to <see cref="FrozenMax"/> + 2 tables of
/// <see cref="MemtableBytesMax"/> in memory, and one batch: the frozen tables, the active one, and the one that was
/// flushed last. The tables of a RocksDB store can be four times as large.</summary>
internal sealed record OrderedStoreOptions
{
    /// <summary>The active memtable is frozen and flushed at this size, overhead included; when no other waits, also at an eighth of it in values of 16 KiB and more.
    /// One batch may pass it.</summary>
    public long MemtableBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>The active memtable is frozen and flushed at the latest this long after its first write.</summary>
    public TimeSpan MemtableAgeMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Frozen memtables that may wait for the disk. At the bound, with the active one full, Write blocks.</summary>
    public int FrozenMax { get; init; } = 4;

    /// <summary>Connections that read the file at the same time.</summary>
    public int ReadersMax { get; init; } = 2;

    /// <summary>The WAL is copied into the file when it has grown to this.</summary>
    public long WalBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>A snapshot that is this much older than the last flush, while the WAL is over its bound, loses its base: it pins the
    /// WAL, which grows meanwhile.</summary>
    public TimeSpan SnapshotAgeMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A reader of the whole store may take longer, until the WAL has grown to this or to the room that its disk has left: so much is needed to
    /// copy it into the file.</summary>
    /// <remarks>Not bounded by time: a store that takes longer to read than that, and is written to, would never get a snapshot out. Rejected: to let writers
    /// wait at the bound, since a group would stand still for a replica that may be fetched from elsewhere.</remarks>
    public long LongSnapshotWalBytesMax { get; init; } = 1024 * 1024 * 1024;

    /// <summary>The largest size of a SQLite store's file, without its WAL. Beyond it the store is read-only with
    /// <see cref="StoreFailure.DiskFull"/>. With null, and with RocksDB, only the disk limits it.</summary>
    public long? FileBytesMax { get; init; }

    /// <summary>Shared by all stores of a node. Null: this store has one of its own, of 64 MiB of memtables and 8 MiB of pages.</summary>
    public StoreMemory? Memory { get; init; }

    /// <summary>After <see cref="StoreFailure.DiskFull"/> the store tries again this often.</summary>
    public TimeSpan DiskFullRetryPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether the file may take the newest format, which programs that do not know it refuse. Asked at each flush until it has it, on the flusher's thread.</summary>
    public Func<bool> MayUpgrade { get; init; } = () => true;

    /// <summary>The engine for a store that is created now. An existing store is opened with the one that wrote it.
    /// </summary>
    internal Func<StoreEngine> Engine { get; init; } = () => StoreEngine.Sqlite;

    /// <summary>Replaces <see cref="MemtableBytesMax"/> for the ordinary writes of RocksDB stores.</summary>
    internal long? RocksDbMemtableBytesMax { get; init; }

    /// <summary>Replaces <see cref="MemtableAgeMax"/> for RocksDB stores, except while a flush would free disk space.
    /// </summary>
    internal TimeSpan? RocksDbMemtableAgeMax { get; init; }

    /// <summary>The flusher's thread ends when it has had nothing to do for so long. The next write starts another.
    /// </summary>
    internal TimeSpan FlusherIdleMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Starts the flusher's thread. Tests make it fail.</summary>
    internal Action<Thread> StartThread { get; init; } = thread => thread.UnsafeStart();

    /// <summary>Whether RocksDB keeps each shard in files of its own. Only for a data group's store: other keys would
    /// get a file each.</summary>
    internal bool CutsFilesAtShards { get; init; }

    /// <summary>Asked now and then, with the path and size of a SQLite store, whether to convert it to RocksDB now.
    /// Null: never.</summary>
    internal Func<string, long, IConversionTurn?>? BeginConversion { get; init; }

    /// <summary>Room on the disk of a file, for tests to say otherwise.</summary>
    internal Func<string, long> FreeBytes { get; init; } = StoreFile.FreeBytes;

    /// <summary>For tests: called at each step, on the thread that takes it.</summary>
    internal Action<FlushStep>? Probe { get; init; }

    /// <summary>For tests: called as the last step of adding a batch to the memtable.</summary>
    internal Action? AfterAdd { get; init; }

    /// <summary>For tests: hears how many deletions a listing has stepped over, in memtables or in RocksDB.</summary>
    internal Action<long>? SkippedDeletions { get; init; }

    /// <summary>Listings ask for at most one flush in this time (<see cref="ListingFlushes"/>).</summary>
    internal TimeSpan ListingFlushPause { get; init; } = TimeSpan.FromSeconds(1);

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MemtableBytesMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(MemtableAgeMax, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(FrozenMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ReadersMax, 1);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(WalBytesMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotAgeMax, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(LongSnapshotWalBytesMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(DiskFullRetryPause, TimeSpan.FromMilliseconds(1));
        if (FileBytesMax is { } bytes)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 64 * 1024, nameof(FileBytesMax));
        }
    }
}
