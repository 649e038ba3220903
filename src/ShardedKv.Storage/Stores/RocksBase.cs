using System.Numerics;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>A store's rows in a RocksDB database of its own. A flush writes sorted table files, usually one, which the
/// database verifies and then takes in whole.</summary>
/// <remarks>Each replica has its own database, so damage in a file costs one replica and not the node, and a snapshot
/// replaces a store with one rename.</remarks>
internal sealed class RocksBase : IStoreBase
{
    private const int ScrubRowsMax = 1024;
    private const long FirstLevelBytesMin = 8L << 20;
    private const long FileBytesMin = 4L << 20;

    private static readonly TimeSpan CompactionPoll = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan DeletionPoll = TimeSpan.FromMilliseconds(500);

    private readonly OrderedStoreOptions options;
    private readonly Action<StoreException> fail;
    private readonly StoreMemory memory;
    private readonly RocksDatabase database;
    private readonly Reclaimer reclaimer;
    private RocksState state;
    private EmptyRanges empty = new(KeyRanges.None);
    private KnownGaps gaps = new(KeyRanges.None);
    private Action? askToTidy;

    // The table whose files are written and not ingested yet.
    private (Memtable Table, RocksState State, Func<Waste, Waste> Add)? written;

    /// <summary>Opens or creates the directory.</summary>
    /// <param name="fail">Hears of every failed read.</param>
    public RocksBase(string path, OrderedStoreOptions options, StoreMemory memory, Action<StoreException> fail)
    {
        (this.options, this.memory, this.fail) = (options, memory, fail);
        if (!Directory.Exists(path))
        {
            using var load = new RocksLoad(path, memory);
            load.Finish(LogPosition.Zero);
        }

        database = FlushFiles.OpenDatabase(path, () => RocksDatabase.Open(path, memory, options.CutsFilesAtShards));
        try
        {
            using var reader = new RocksReader(database);
            state = reader.ReadState();
            FlushFiles.Delete(path);
        }
        catch
        {
            database.Dispose();
            throw;
        }

        reclaimer = new Reclaimer(database, state.Waste, () => empty.Clear());
        database.CloseWhenIdle(() => state.Applied);
    }

    public string Path => database.Path;

    public long FileBytes => database.Sizes.FileBytes;

    public long WalBytes => 0;

    public BaseView OpenView() => new RocksView(database, state, fail, empty, gaps, Skipped);

    public void Write(Memtable table, MemtableQueue queue)
    {
        try
        {
            using var call = database.EnterToWrite();
            WaitForCompactions(queue);
            options.Probe?.Invoke(FlushStep.Taken);
            written ??= WriteFiles(table);
            Invariant.Holds(written.Value.Table == table, "a table is flushed before the next one");
            options.Probe?.Invoke(FlushStep.Written);
            FitFirstLevel(call.Connection, queue.SavesSpace);
            var stillEmpty = empty.After(table, range => StoredBytes(range) > 0);
            var gapsLeft = gaps.After(table);
            database.Ingest(FlushFiles.Left(Path));
            (state, empty, gaps) = (written.Value.State, stillEmpty, gapsLeft);
            reclaimer.Waste = written.Value.Add(reclaimer.Waste);
            reclaimer.Flushed();
            written = null;
            FlushFiles.Delete(Path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw StoreException.OfDisk(Path, failure);
        }
    }

    /// <summary>A busy store frees space too, and its flusher may never be idle.</summary>
    public void AfterFlush(MemtableQueue queue) => Tidy(queue);

    /// <summary>Nothing: the block cache is limited as a whole.</summary>
    public void Trim(MemtableQueue queue)
    {
    }

    public TimeSpan Tidy(MemtableQueue queue)
    {
        askToTidy ??= queue.AskToTidy;
        var isOpen = database.TryEnter(RocksMode.Write, out var entered);
        if (!isOpen && !reclaimer.HasWork(state.Sizes.Bytes, queue.SavesSpace))
        {
            return Timeout.InfiniteTimeSpan;
        }

        using var call = isOpen ? entered : database.EnterToWrite();
        if (queue.SavesSpace)
        {
            FitFirstLevel(call.Connection, savesSpace: true);
        }

        var isDeleting = database.PaceDeletions(() => queue.SavesSpace ? 0 : options.FreeBytes(Path));
        var pause = reclaimer.Step(state.Sizes.Bytes, queue.SavesSpace, () => options.FreeBytes(Path));
        return isDeleting && (pause == Timeout.InfiniteTimeSpan || pause > DeletionPoll) ? DeletionPoll : pause;
    }

    /// <summary>Nothing: a file that the disk refused is deleted, and the database has not changed.</summary>
    public void RollBack()
    {
    }

    public bool ReadForScrub(ReadOnlySpan<byte> after, List<KeyValuePair<byte[], byte[]>> rows)
    {
        using var reader = new RocksReader(database);
        return reader.ReadPage(
            after.IsEmpty ? [] : [.. after, 0], ScrubReader.End, descending: false, ScrubRowsMax, rows, int.MaxValue);
    }

    public IEnumerable<long> CheckFiles() => DataFileCheck.Steps(database);

    /// <summary>From any thread. A flush is in it wholly or not at all, together with its position.</summary>
    /// <param name="directory">It must not exist yet. The caller deletes it, also after a failure.</param>
    /// <exception cref="StoreException">RocksDB refused, or a file is damaged. Damage also stops the store.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public RocksCheckpoint CreateCheckpoint(string directory, CancellationToken stop)
    {
        database.CreateCheckpoint(directory);
        var checkpoint = RocksCheckpoint.Read(directory, memory);
        if (checkpoint.FindDamage(stop) is { } name)
        {
            var damage = StoreException.Damaged(Path, $"{name} fails its checksum");
            fail(damage);
            throw damage;
        }

        return checkpoint;
    }

    public void Close(bool hasFailed) => database.Dispose();

    private void Skipped(long deletions)
    {
        options.SkippedDeletions?.Invoke(deletions);
        if (reclaimer.CountPage(deletions))
        {
            askToTidy?.Invoke();
        }
    }

    private long StoredBytes(StoreRange range) =>
        database.StoredBytes(RocksRows.Key(KeySpace.Rows, range.First), RocksRows.Key(KeySpace.Rows, range.End));

    private (Memtable, RocksState, Func<Waste, Waste>) WriteFiles(Memtable table)
    {
        var changes = new TableChanges(table);
        var sizes = state.Sizes.After(table, out var droppedBytes);
        var worthCompacting = Array.FindAll(changes.Ranges, range => droppedBytes >= Waste.BytesMin
            || StoredBytes(range) >= Math.Max(Waste.BytesMin, FileBytes / 4));
        FlushFiles.Delete(Path);
        using var before = new RocksReader(database);
        changes.DropNeedlessDeletions(before);
        var runFiles = RunFiles.Of(table);
        var hadLarge = state.HasLarge || runFiles.Exists(file => file.Space == KeySpace.Large);
        var upload = changes.TakeLargeRun(before);

        // A run replaces nothing, so it calls for a search for garbage only as far as other values are deleted.
        var grownBytes = Math.Min(changes.LargeRunBytes, table.SizeChanges.Bytes);
        var largeBytes = hadLarge || changes.LargeBytes > 0 ? changes.LargeBytes - grownBytes : 0;
        var next = new RocksState(table.Applied, sizes)
        {
            HasLarge = hadLarge || changes.LargeBytes > 0,
            Waste = Add(reclaimer.Unfinished),
        };

        // Where files overlap, the later one counts. So the changes come last, since they are newer than the runs.
        var place = 0;
        foreach (var runFile in runFiles)
        {
            using var own = new TableFile(database, FlushFiles.In(Path, place++), runFile.IsLikeFlush);
            runFile.WriteTo(own, next);
            own.Finish();
            options.Probe?.Invoke(FlushStep.RunWritten);
        }

        if (upload.Count > 0)
        {
            using var own = new TableFile(database, FlushFiles.In(Path, place++), isOfFlush: true);
            upload.ForEach(entry => own.PutValue(KeySpace.Large, entry.Key, entry.Newest.Value));
            own.Finish();
        }

        using var file = new TableFile(database, FlushFiles.In(Path, place), isOfFlush: true);
        file.PutState(next);
        changes.WriteTo(file, hadLarge ? before : null);
        file.Finish();
        return (table, next, Add);

        Waste Add(Waste waste) => waste.AfterFlush(
            worthCompacting, droppedBytes, sizes.Bytes, largeBytes,
            changes.HasDeletions || table.SizeChanges.Bytes < 0);
    }

    /// <summary>RocksDB slows down only writes to its own memtables, so the flusher has to wait by itself. The
    /// memtables then fill up, and the writer waits in turn.</summary>
    private void WaitForCompactions(MemtableQueue queue)
    {
        while (!queue.IsClosing && database.Property("num-files-at-level0") >= RocksOptions.UnmergedFlushesMax)
        {
            // After an error no compaction may come. The ingestion then reports the error, unless it was a lack of room.
            if (database.Property("background-errors") > 0 && database.Property("num-running-compactions") == 0)
            {
                return;
            }

            Thread.Sleep(CompactionPoll);
        }
    }

    /// <summary>A compaction of flushes needs room for a copy of the whole first level. As the disk fills up, that
    /// level, the files and the other compactions are kept smaller, at the price of more rewriting.</summary>
    private void FitFirstLevel(RocksConnection connection, bool savesSpace)
    {
        var room = savesSpace ? 0 : options.FreeBytes(Path) / 8;
        var bytes = 1L << BitOperations.Log2(
            (ulong)Math.Clamp(room, FirstLevelBytesMin, RocksOptions.FirstLevelBytesMax));
        if (bytes != connection.FirstLevelBytes)
        {
            connection.FirstLevelBytes = bytes;
            try
            {
                database.SetOptions(
                    ("max_bytes_for_level_base", bytes),
                    ("target_file_size_base", Math.Max(FileBytesMin, bytes / 8)),
                    ("max_compaction_bytes", Math.Max(4 * FileBytesMin, bytes / 2)));
            }
            catch (StoreException failure) when (failure.IsDiskFull || failure.MayBeHeldFile)
            {
                // The options are in force. Only RocksDB's record of them, which the store never reads, was not written.
            }
        }
    }
}
