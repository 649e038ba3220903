using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>A store's rows in one SQLite file. Between flushes it removes the rows of deleted ranges, gives free pages
/// back, and copies the WAL into the file.</summary>
#pragma warning disable CA1001 // Close disposes of its parts, in an order that depends on whether the store has failed.
internal sealed class SqliteBase : IStoreBase
#pragma warning restore CA1001
{
    // While space is saved: the WALs of all stores together must fit into the disk's reserve.
    private const long SavingWalBytesMax = 1024 * 1024;

    private static readonly TimeSpan RetiredWaitMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan TruncateRetryPause = TimeSpan.FromMilliseconds(500);

    private readonly OrderedStoreOptions options;
    private readonly StoreMemory memory;
    private readonly StoreWriter writer;
    private readonly SqliteViews views;
    private readonly ScrubReader scrubReader;
    private bool tidied;

    /// <summary>Opens or creates the file.</summary>
    /// <param name="fail">Hears of every failed read.</param>
    public SqliteBase(string path, OrderedStoreOptions options, StoreMemory memory, Action<StoreException> fail)
    {
        (Path, this.options, this.memory) = (path, options, memory);
        writer = OpenWriter(path);
        memory.Opened();
        views = new SqliteViews(path, options.ReadersMax, memory, fail);
        scrubReader = new ScrubReader(path, memory);
        try
        {
            writer.LimitCache(memory.CacheBytesPerConnection);
            if (options.FileBytesMax is { } bytesMax)
            {
                writer.BoundFile(bytesMax);
            }
        }
        catch
        {
            Close(hasFailed: false);
            throw;
        }
    }

    public string Path { get; }

    public long FileBytes => StoreFile.Bytes(Path);

    public long WalBytes => StoreFile.WalBytes(Path);

    /// <summary>After <see cref="Retire"/>: whether the last snapshot of the file has ended.</summary>
    public bool IsUnused => views.WaitForRetired(TimeSpan.Zero);

    public BaseView OpenView() => views.Open();

    public void Write(Memtable table, MemtableQueue queue)
    {
        RemoveUnder(table, queue);
        options.Probe?.Invoke(FlushStep.Taken);
        writer.LimitCache(memory.CacheBytesPerConnection);
        if (!writer.HasNewestFormat && options.MayUpgrade())
        {
            writer.Upgrade();
        }

        writer.Write(table, () => options.Probe?.Invoke(FlushStep.Written));
    }

    public void AfterFlush(MemtableQueue queue) => CheckpointWhenDue(queue);

    public void Trim(MemtableQueue queue)
    {
        writer.LimitCache(memory.CacheBytesPerConnection);
        queue.Exchange(views.Open()).Leave();
    }

    public TimeSpan Tidy(MemtableQueue queue)
    {
        if (!writer.Deleted.IsEmpty)
        {
            tidied = true;
            RemoveStep(queue);
            return TimeSpan.Zero;
        }

        if (writer.VacuumStep(queue.SavesSpace))
        {
            tidied = true;
            queue.Exchange(views.Open()).Leave();
            CheckpointWhenDue(queue);
            options.Probe?.Invoke(FlushStep.Vacuumed);
            return TimeSpan.Zero;
        }

        if (tidied)
        {
            // The file shrinks with the checkpoint, not with the commit.
            tidied = false;
            Checkpoint(queue);
            options.Probe?.Invoke(FlushStep.Tidy);
        }

        return queue.SavesSpace && !TryEmptyWal(queue) ? TruncateRetryPause : Timeout.InfiniteTimeSpan;
    }

    public void RollBack() => writer.RollBack();

    public bool ReadForScrub(ReadOnlySpan<byte> after, List<KeyValuePair<byte[], byte[]>> rows) =>
        scrubReader.Read(after, rows);

    /// <summary>Nothing: the scrub's own connection reads every page from the file.</summary>
    public IEnumerable<long> CheckFiles() => [];

    /// <summary>Another engine takes over. Call this before the current view is left.</summary>
    public void Retire() => views.RetireCurrent();

    public void Close(bool hasFailed)
    {
        scrubReader.Dispose();
        if (!hasFailed && writer.TryMarkClosed())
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

    // New rows must not lie among rows that are hidden as deleted.
    private void RemoveUnder(Memtable table, MemtableQueue queue)
    {
        while (Array.Exists([.. writer.Deleted.All], range => table.Seek(range.First) is { } entry && range.Contains(entry.Key)))
        {
            RemoveStep(queue);
        }
    }

    private void RemoveStep(MemtableQueue queue)
    {
        writer.RemoveStep();

        // The view moves on too: standing at the commit before, it would keep the WAL from starting again.
        queue.Exchange(views.Open()).Leave();
        CheckpointWhenDue(queue);
        options.Probe?.Invoke(FlushStep.Removed);
    }

    // Otherwise the WAL keeps its length until the next write, which may not come on a full disk.
    private bool TryEmptyWal(MemtableQueue queue)
    {
        if (WalBytes == 0)
        {
            return true;
        }

        Checkpoint(queue);
        return writer.TruncateWal();
    }

    private void CheckpointWhenDue(MemtableQueue queue)
    {
        var bytesMax = queue.SavesSpace ? Math.Min(SavingWalBytesMax, options.WalBytesMax) : options.WalBytesMax;
        if (WalBytes >= bytesMax)
        {
            Checkpoint(queue);
        }
    }

    // A view in the WAL keeps it from starting again, and one that is past it, from being copied. So: let the views from before this
    // flush end, copy, move the current view out of the WAL, let its users end. Whatever a long snapshot prevents, the next flush
    // tries again.
    private void Checkpoint(MemtableQueue queue)
    {
        if (!views.WaitForRetired(RetiredWaitMax))
        {
            views.ExpireRetired(options.SnapshotAgeMax);
            BoundLongSnapshots();
        }

        if (writer.Checkpoint())
        {
            queue.Exchange(views.Open()).Leave();
            views.WaitForRetired(RetiredWaitMax);
        }

        options.Probe?.Invoke(FlushStep.Checkpointed);
    }

    private void BoundLongSnapshots()
    {
        var (held, free) = (WalBytes, options.FreeBytes(Path));
        if (held >= Math.Min(options.LongSnapshotWalBytesMax, free))
        {
            views.ExpireReadAtLength(
                $"The WAL grew to {held} bytes while the store was being read in full; its limit is "
                + $"{options.LongSnapshotWalBytesMax} bytes (sharded-kv.store.long-snapshot-wal-bytes-max), "
                + $"and the disk has {free} bytes free");
        }
    }
}
