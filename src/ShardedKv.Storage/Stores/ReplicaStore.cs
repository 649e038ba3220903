using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;

namespace ShardedKv.Storage.Stores;

/// <summary>One replica's data: memtables that take the writes, over a RocksDB database or a SQLite file that the
/// store's own thread writes behind them. What is not durable yet is in the journal.</summary>
/// <remarks>A full disk makes the store read-only. It tries again every
/// <see cref="OrderedStoreOptions.DiskFullRetryPause"/>, and goes on where it stopped. Any other failed flush, or a
/// damaged file, stops it for good (<see cref="Failure"/>): it takes no more writes and reports nothing durable again,
/// but what is in memory can still be read. Open it again to go on from what is on the disk.</remarks>
internal sealed class ReplicaStore : IOrderedStore
{
    private readonly string openedPath;
    private readonly MemtableQueue queue;
    private readonly StoreFlusher flusher;
    private readonly ListingFlushes listingFlushes;

    private ReplicaStore(string path, OrderedStoreOptions options)
    {
        openedPath = path;
        var memory = options.Memory ?? StoreMemory.OfOneStore();
        var isRocksDb = StorePaths.IsRocksDb(path)
            || (!File.Exists(path) && !File.Exists(path + "-wal") && options.Engine() == StoreEngine.RocksDb);
        IStoreBase opened = isRocksDb
            ? new RocksBase(path, options, memory, Fail)
            : new SqliteBase(path, options, memory, Fail);
        try
        {
            queue = new MemtableQueue(path, options, memory, opened.OpenView());
            listingFlushes = new ListingFlushes(options, queue.AskForFlush);
            var change = opened is SqliteBase file && options.BeginConversion is not null
                ? new EngineChange(file, options, memory, queue, Fail)
                : null;
            flusher = new StoreFlusher(
                opened, change, options, queue, position => DurableAdvanced?.Invoke(position), Fail);
            flusher.Start();
        }
        catch
        {
            queue?.Leave();
            opened.Close(hasFailed: false);
            throw;
        }
    }

    /// <summary>The new durable position, in rising order, before <see cref="FlushAsync"/> completes. It is raised on
    /// the flusher's thread, so do not block in it.</summary>
    public event Action<LogPosition>? DurableAdvanced;

    /// <summary>Raised on the thread that met the failure: once for a lasting one, and each time that the disk is found
    /// full.</summary>
    public event Action<StoreException>? Failed;

    /// <summary>Where the store is now. A conversion changes it.</summary>
    public string Path => flusher.Base.Path;

    public StoreEngine Engine => queue.State.View.Engine;

    public LogPosition Applied => queue.State.Active.Applied;

    public LogPosition Durable => flusher.Durable;

    /// <summary>From any thread.</summary>
    public StoreStatus Status => new(flusher.Base.FileBytes, flusher.Base.WalBytes, flusher.Flushes)
    {
        IsRocksDb = Engine == StoreEngine.RocksDb,
    };

    /// <summary>Null while all is well.</summary>
    public StoreException? Failure => queue.Failure;

    /// <summary>Somebody reads the disk or waits for a flush at this moment.</summary>
    public bool IsBusy => queue.State is var state && (state.FrozenCount > 0 || state.View.IsRead);

    /// <summary>Opens or creates a store. What it reports durable is on the disk, also after a process that failed to
    /// sync.</summary>
    /// <param name="path">In a directory that exists.</param>
    /// <exception cref="StoreException">The store is damaged, of another format, in use, or out of reach.</exception>
    public static ReplicaStore Open(string path, OrderedStoreOptions options)
    {
        options.Check();
        var fullPath = System.IO.Path.GetFullPath(path);
        OpenStores.Enter(fullPath);
        try
        {
            StorePaths.Delete(fullPath + Durably.UnfinishedSuffix);
            return new ReplicaStore(fullPath, options);
        }
        catch (Exception failure)
        {
            OpenStores.Leave(fullPath);
            if (failure is IOException or UnauthorizedAccessException)
            {
                throw new StoreException(StoreFailure.Inaccessible, fullPath, failure.Message, failure);
            }

            throw;
        }
    }

    /// <summary>Never waits. It must be disposed of. With SQLite it pins the WAL, and is taken away after
    /// <see cref="OrderedStoreOptions.SnapshotAgeMax"/>.</summary>
    public IStoreSnapshot Snapshot() => Enter(isLong: false);

    /// <summary>The same for a reader of a large part of the store. With SQLite it is taken away only when the WAL has
    /// grown to <see cref="OrderedStoreOptions.LongSnapshotWalBytesMax"/>.</summary>
    public IStoreSnapshot LongSnapshot() => Enter(isLong: true);

    /// <summary>For threads that must not wait for the disk; see <see cref="ResidentSnapshot"/>.</summary>
    /// <param name="lendsRows">Rows are not copied, for a caller that drops them at once.</param>
    /// <returns>Null once the store is being closed.</returns>
    public IResidentSnapshot? SnapshotInMemory(int rowBytesMax, bool lendsRows = false) =>
        queue.IsClosing ? null : ResidentSnapshot.Of(queue.State, rowBytesMax, lendsRows);

    /// <summary>Blocks while the disk is behind: the active memtable is full and
    /// <see cref="OrderedStoreOptions.FrozenMax"/> wait, or the node's memtables are at their limit.</summary>
    /// <exception cref="StoreException">The store has failed, or is read-only.</exception>
    /// <exception cref="ArgumentException">The batch's position does not rise.</exception>
    public void Write(StoreBatch batch) => queue.Add(batch);

    /// <summary>Tells the store whether its disk is running out of room. While it is, the store frees the space of
    /// deleted rows at once, which makes writes slower.</summary>
    public void SaveSpace(bool isOn) => queue.SaveSpace(isOn);

    /// <summary>The exact size of each shard, with all that was written. From any thread.</summary>
    /// <returns>Null for a SQLite store, whose shards have to be counted.</returns>
    public ShardTotals? Sizes() => queue.Sizes();

    /// <inheritdoc/>
    /// <exception cref="StoreException">The store is damaged, or cannot be read.</exception>
    public RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        using var snapshot = Enter(isLong: false);
        return snapshot.ApproximateSize(first, end);
    }

    /// <summary>Counts the first durable rows of [first, end) exactly, without reading large values.</summary>
    /// <returns>Their size, and the key at which to go on; null when the range has ended.</returns>
    /// <exception cref="StoreException">The store is damaged, or cannot be read.</exception>
    public (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(rowsMax, 1);
        using var snapshot = Enter(isLong: false);
        return snapshot.Count(first, end, rowsMax);
    }

    /// <summary>Runs a step of a scrub. Damage that it meets stops the store.</summary>
    /// <exception cref="ObjectDisposedException">The store was closed, or has changed its engine meanwhile.</exception>
    public T Scrub<T>(Func<IStoreBase, T> step)
    {
        ObjectDisposedException.ThrowIf(queue.IsClosing, this);
        try
        {
            return step(flusher.Base);
        }
        catch (StoreException failure)
        {
            ObjectDisposedException.ThrowIf(failure.Failure == StoreFailure.SnapshotExpired, this);
            Fail(failure);
            throw;
        }
    }

    /// <summary>Completes when all that is written now is durable; fails when the store fails.</summary>
    public Task FlushAsync() => queue.WhenFlushed(() => Durable);

    /// <summary>Flushes a RocksDB store, and then does as <see cref="RocksBase.CreateCheckpoint"/>.</summary>
    public RocksCheckpoint CreateCheckpoint(string directory, CancellationToken stop)
    {
        FlushAsync().WaitAsync(stop).GetAwaiter().GetResult();
        return flusher.Base is RocksBase rocks
            ? rocks.CreateCheckpoint(directory, stop)
            : throw new StoreException(StoreFailure.Unexpected, Path, "A SQLite store has no checkpoints");
    }

    /// <summary>Flushes, then closes. A failure to flush is in <see cref="Failure"/>. Snapshots that are still held can
    /// no longer read the disk.</summary>
    public void Dispose()
    {
        if (queue.Close())
        {
            flusher.Close();
            queue.Leave();
            OpenStores.Leave(openedPath);
        }
    }

    private StoreSnapshot Enter(bool isLong)
    {
        while (true)
        {
            ObjectDisposedException.ThrowIf(queue.IsClosing, this);
            var state = queue.State;
            if (state.View.TryEnter(isLong))
            {
                return new StoreSnapshot(state, state.Active.Applied, isLong, listingFlushes);
            }
        }
    }

    private void Fail(StoreException failure)
    {
        if (queue.Fail(failure))
        {
            Failed?.Invoke(failure);
        }
    }
}
