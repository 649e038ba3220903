using ShardedKv.Core.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Scrubs;
using ShardedKv.Storage.Sqlite;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage;

/// <summary>One replica's data on disk: memtables that take the writes, over one SQLite file that a thread of the store's own writes
/// behind them. What is not durable yet is in the journal.</summary>
/// <remarks>A full disk makes the store read-only; it tries again every <see cref="OrderedStoreOptions.DiskFullRetryPause"/> and goes on
/// by itself where it stopped, losing nothing. Any other failed flush, or a damaged file, stops it for good (<see cref="Failure"/>):
/// it takes no more writes and reports nothing durable again; memory still reads. Open it again to go on from what is on the disk.
/// Rows of deleted ranges are removed, and free pages given back, by the flusher while it has no table to flush.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteOrderedStore : IOrderedStore
{
    private readonly string path;
    private readonly StoreWriter writer;
    private readonly BaseViews views;
    private readonly ScrubReader scrubReader;
    private readonly MemtableQueue queue;
    private readonly StoreMemory memory;
    private readonly StoreFlusher flusher;

    private SqliteOrderedStore(string path, OrderedStoreOptions options)
    {
        this.path = path;
        memory = options.Memory ?? new StoreMemory(64 * 1024 * 1024, 8 * 1024 * 1024);
        writer = OpenWriter(path);
        memory.Opened();
        views = new BaseViews(path, options.ReadersMax, memory, Fail);
        scrubReader = new ScrubReader(path, memory);
        try
        {
            writer.LimitCache(memory.CacheBytesPerConnection);
            if (options.FileBytesMax is { } bytesMax)
            {
                writer.BoundFile(bytesMax);
            }

            var view = views.Open();
            queue = new MemtableQueue(path, options, memory, view);
            flusher = new StoreFlusher(path, options, writer, views, queue, memory, view.Applied, position => DurableAdvanced?.Invoke(position), Fail);
            flusher.Start();
        }
        catch
        {
            queue?.Leave();
            writer.TryMarkClosed();
            views.Dispose();
            writer.Dispose();
            memory.Closed();
            throw;
        }
    }

    /// <summary>The new durable position, in rising order, on the flusher's thread, before FlushAsync completes: do not block in it.</summary>
    public event Action<LogPosition>? DurableAdvanced;

    /// <summary>On the thread that met the failure: once for a failure for good, and each time that the disk is found full.</summary>
    public event Action<StoreException>? Failed;

    public LogPosition Applied => queue.State.Active.Applied;

    public LogPosition Durable => flusher.Durable;

    /// <summary>From any thread.</summary>
    public StoreStatus Status => new(StoreFile.Bytes(path), StoreFile.WalBytes(path), flusher.Flushes);

    /// <summary>Null while all is well.</summary>
    public StoreException? Failure => queue.Failure;

    /// <summary>Opens or creates. What it reports durable is on the disk, also after a process that failed to sync.</summary>
    /// <param name="path">In a directory that is there.</param>
    /// <exception cref="StoreException">The file is damaged, of another format, in use, or out of reach.</exception>
    public static SqliteOrderedStore Open(string path, OrderedStoreOptions options)
    {
        options.Check();
        var fullPath = Path.GetFullPath(path);
        OpenStores.Enter(fullPath);
        try
        {
            return new SqliteOrderedStore(fullPath, options);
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

    /// <summary>Never waits. Must be disposed: it pins the WAL, and is taken away after <see cref="OrderedStoreOptions.SnapshotAgeMax"/>.</summary>
    public IStoreSnapshot Snapshot() => Enter(isLong: false);

    /// <summary>The same for a reader of a large part of the store, at full speed: however long that takes, it is taken away only when the WAL that it pins has
    /// grown to <see cref="OrderedStoreOptions.LongSnapshotWalBytesMax"/>.</summary>
    public IStoreSnapshot LongSnapshot() => Enter(isLong: true);

    /// <summary>Blocks while the disk is behind: the active memtable is full and <see cref="OrderedStoreOptions.FrozenMax"/> wait, or the
    /// node's memtables are at their bound (<see cref="StoreMemory"/>).</summary>
    /// <exception cref="StoreException">The store has failed, or is read-only.</exception>
    /// <exception cref="ArgumentException">The batch's position does not rise.</exception>
    public void Write(StoreBatch batch) => queue.Add(batch);

    /// <summary>Tells the store whether its disk is running out of room. While it is, the store gives every free page
    /// back to the file system and empties its WAL after each flush, which makes writes slower.</summary>
    public void SaveSpace(bool isOn) => queue.SaveSpace(isOn);

    /// <inheritdoc/>
    /// <exception cref="StoreException">What says so was damaged, or cannot be read.</exception>
    public RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        using var snapshot = Enter(isLong: false);
        return snapshot.ApproximateSize(first, end);
    }

    /// <summary>Counts the first rows of [first, end) exactly, without reading values. Only durable rows count.</summary>
    /// <returns>Their size, and the key at which to go on; null when the range has ended.</returns>
    /// <exception cref="StoreException">The file is damaged or cannot be read.</exception>
    public (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(rowsMax, 1);
        using var snapshot = Enter(isLong: false);
        return snapshot.Count(first, end, rowsMax);
    }

    /// <summary>Somebody reads the file or waits for a flush at this moment.</summary>
    internal bool IsBusy => queue.State is var state && (state.FrozenCount > 0 || state.View.IsRead);

    /// <summary>As <see cref="ScrubReader.Read"/>; damage stops the store.</summary>
    internal bool ReadForScrub(ReadOnlySpan<byte> after, List<KeyValuePair<byte[], byte[]>> rows)
    {
        ObjectDisposedException.ThrowIf(queue.IsClosing, this);
        try
        {
            return scrubReader.Read(after, rows);
        }
        catch (StoreException failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <summary>Completes when all that is written now is durable; fails when the store fails.</summary>
    public Task FlushAsync() => queue.WhenFlushed(() => Durable);

    /// <summary>Flushes, then closes. A failure to flush is in <see cref="Failure"/>. Snapshots still held lose their base.</summary>
    public void Dispose()
    {
        if (!queue.Close())
        {
            return;
        }

        flusher.Join();
        scrubReader.Dispose();
        if (Failure is null && writer.TryMarkClosed())
        {
            // The readers first: the writer, as the last to close, copies the WAL into the file and removes it.
            views.Dispose();
            writer.Dispose();
        }
        else
        {
            // The writer first: a reader, as the last to close, leaves file and WAL as they are.
            writer.Dispose();
            views.Dispose();
        }

        memory.Closed();
        queue.Leave();
        OpenStores.Leave(path);
    }

    private StoreSnapshot Enter(bool isLong)
    {
        while (true)
        {
            ObjectDisposedException.ThrowIf(queue.IsClosing, this);
            var state = queue.State;
            if (state.View.TryEnter(isLong))
            {
                return new StoreSnapshot(state, state.Active.Applied, isLong);
            }
        }
    }

    private static StoreWriter OpenWriter(string path)
    {
        var connection = StoreFile.Open(path);
        try
        {
            return new StoreWriter(connection);
        }
        catch
        {
            StoreFile.TryMarkClosed(connection);
            connection.Dispose();
            throw;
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
