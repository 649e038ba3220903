using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>A table or blob file, with the length and the CRC-32C that it was written with.</summary>
internal readonly record struct DataFile(string Path, long Bytes, uint Checksum);

/// <summary>One open RocksDB database. Any thread may call it, also while another closes it.</summary>
/// <remarks>It is only ever given whole table files (<see cref="Ingest"/>), so its own memtables and its write-ahead
/// log stay empty. The store's memtables are the only ones, and the Raft log is the only write-ahead log.</remarks>
internal sealed unsafe class RocksDatabase : IDisposable
{
    private const int VerifyReadBytes = 1 << 20;
    private const byte RewritesLastLevel = 3;
    private const int ForcesBlobCollection = 0;

    private readonly StoreMemory memory;
    private readonly CallGate gate = new();
    private readonly HashSet<nint> snapshots = [];
    private readonly nint handle;
    private readonly DeletionPace deletions;
    private int disposed;

    private RocksDatabase(string path, StoreMemory memory, bool creates, bool isReadOnly, bool cutsAtShards = false)
    {
        RocksLibrary.Require(path);
        (Path, this.memory) = (path, memory);
        var cache = memory.EnterBlockCache();
        try
        {
            var isOneOfMany = memory.OpenDatabases > RocksOptions.RoomyDatabasesMax;
            Options = RocksOptions.Create(path, cache, creates, cutsAtShards, isForFlushes: false, isOneOfMany);
            FlushOptions = RocksOptions.Create(path, cache, creates, cutsAtShards: false, isForFlushes: true);
            deletions = new DeletionPace(Options);
            var error = nint.Zero;
            handle = isReadOnly
                ? rocksdb_open_for_read_only(Options, path, 0, ref error)
                : rocksdb_open(Options, path, ref error);
            Check(error);
            Family = rocksdb_get_default_column_family_handle(handle);
        }
        catch
        {
            FreeOptions();
            throw;
        }

        if (!isReadOnly)
        {
            // RocksDB creates its files open to all. The directory's own mode protects those that come later.
            PrivateFiles.CloseContentsToOthers(path);
        }
    }

    public string Path { get; }

    /// <summary>The only column family, for the calls that need it named.</summary>
    public nint Family { get; }

    /// <summary>Also for the table files of a bulk load.</summary>
    public nint Options { get; }

    /// <summary>For the table file of a flush.</summary>
    public nint FlushOptions { get; }

    /// <summary>The table and blob files together; 0 once the database is closed.</summary>
    public long FileBytes => Property("total-sst-files-size") + Property("total-blob-file-size");

    /// <param name="path">An empty directory.</param>
    public static RocksDatabase Create(string path, StoreMemory memory) =>
        new(path, memory, creates: true, isReadOnly: false);

    /// <param name="cutsAtShards">As in <see cref="RocksOptions.Create"/>.</param>
    public static RocksDatabase Open(string path, StoreMemory memory, bool cutsAtShards) =>
        new(path, memory, creates: false, isReadOnly: false, cutsAtShards);

    /// <summary>Changes none of its files.</summary>
    public static RocksDatabase OpenToRead(string path, StoreMemory memory) =>
        new(path, memory, creates: false, isReadOnly: true);

    /// <summary>Keeps the database open until the result is disposed of.</summary>
    /// <exception cref="StoreException">It is closed.</exception>
    public Call Enter() => gate.TryEnter()
        ? new Call(gate, handle)
        : throw new StoreException(StoreFailure.SnapshotExpired, Path, "The store was closed");

    public void Check(nint error) => RocksFailures.ThrowIfSet(Path, error);

    public nint CreateSnapshot()
    {
        using var call = Enter();
        lock (snapshots)
        {
            var snapshot = rocksdb_create_snapshot(handle);
            snapshots.Add(snapshot);
            return snapshot;
        }
    }

    public void Release(nint snapshot)
    {
        lock (snapshots)
        {
            if (snapshots.Remove(snapshot))
            {
                rocksdb_release_snapshot(handle, snapshot);
            }
        }
    }

    /// <summary>Verifies synced table files and adds all their rows at once, durably. The files themselves stay.
    /// </summary>
    public void Ingest(params string[] files)
    {
        using var call = Enter();
        var (options, error) = (rocksdb_ingestexternalfileoptions_create(), nint.Zero);
        rocksdb_ingestexternalfileoptions_set_link_files(options, 1);
        rocksdb_ingestexternalfileoptions_set_fill_cache(options, 0);
        rocksdb_ingestexternalfileoptions_set_verify_checksums_before_ingest(options, 1);
        rocksdb_ingestexternalfileoptions_set_verify_checksums_readahead_size(options, VerifyReadBytes);
        rocksdb_ingest_external_file(handle, files, (nuint)files.Length, options, ref error);
        rocksdb_ingestexternalfileoptions_destroy(options);
        Check(error);
    }

    /// <param name="name">Without "rocksdb." in front.</param>
    /// <returns>0 once the database is closed.</returns>
    public long Property(string name)
    {
        if (!gate.TryEnter())
        {
            return 0;
        }

        using var call = new Call(gate, handle);
        var text = rocksdb_property_value(handle, "rocksdb." + name);
        var value = Marshal.PtrToStringUTF8(text);
        rocksdb_free(text);
        return long.TryParse(value, out var number) ? number : throw new InvariantException($"RocksDB knows {name}");
    }

    /// <summary>About how much the table files hold of [first, end), compressed and with deleted rows.</summary>
    public long StoredBytes(byte[] first, byte[] end)
    {
        using var call = Enter();
        var (firstLength, endLength, bytes, error) = ((nuint)first.Length, (nuint)end.Length, 0UL, nint.Zero);
        fixed (byte* firstBytes = first, endBytes = end)
        {
            rocksdb_approximate_sizes(handle, 1, &firstBytes, &firstLength, &endBytes, &endLength, &bytes, ref error);
        }

        Check(error);
        return (long)bytes;
    }

    /// <inheritdoc cref="DeletionPace.Adapt"/>
    public bool PaceDeletions(Func<long> freeBytes)
    {
        using var call = Enter();
        return deletions.Adapt(FileBytes, freeBytes);
    }

    public void SetOptions(params (string Name, long Value)[] options)
    {
        using var call = Enter();
        var error = nint.Zero;
        rocksdb_set_options(
            handle, options.Length, [.. options.Select(option => option.Name)],
            [.. options.Select(option => $"{option.Value}")], ref error);
        Check(error);
    }

    /// <summary>Blocks until the range is compacted, or the database closes. A failure shows in the next
    /// <see cref="Ingest"/>.</summary>
    /// <param name="last">The range includes it.</param>
    /// <param name="rewritesAll">Also files of the last level that no newer file overlaps.</param>
    /// <param name="oldestBlobs">The share of the blob files, oldest first, whose values are copied to new ones.</param>
    public void Compact(byte[] first, byte[] last, bool rewritesAll, double oldestBlobs = 0)
    {
        using var call = Enter();
        var options = rocksdb_compactoptions_create();
        rocksdb_compactoptions_set_allow_write_stall(options, 1);
        if (rewritesAll)
        {
            rocksdb_compactoptions_set_bottommost_level_compaction(options, RewritesLastLevel);
        }

        if (oldestBlobs > 0)
        {
            rocksdb_compactoptions_set_blob_garbage_collection_policy(options, ForcesBlobCollection);
            rocksdb_compactoptions_set_blob_garbage_collection_age_cutoff(options, oldestBlobs);
        }

        rocksdb_compact_range_opt(handle, options, first, (nuint)first.Length, last, (nuint)last.Length);
        rocksdb_compactoptions_destroy(options);
    }

    /// <summary>The first and the last key of each file of the last level that may hold rows for a snapshot only.
    /// A compaction that has dropped all such rows leaves every sequence number at zero.</summary>
    public List<(byte[] First, byte[] Last)> FilesWithOldVersions()
    {
        using var call = Enter();
        var (list, files) = (rocksdb_livefiles(handle), new List<(byte[], byte[])>());
        for (var i = 0; i < rocksdb_livefiles_count(list); i++)
        {
            if (rocksdb_livefiles_level(list, i) == RocksOptions.Levels - 1
                && rocksdb_livefiles_largest_seqno(list, i) > 0)
            {
                files.Add((
                    new ReadOnlySpan<byte>(rocksdb_livefiles_smallestkey(list, i, out var first), (int)first).ToArray(),
                    new ReadOnlySpan<byte>(rocksdb_livefiles_largestkey(list, i, out var last), (int)last).ToArray()));
            }
        }

        rocksdb_livefiles_destroy(list);
        return files;
    }

    /// <summary>The files that hold rows now. A compaction may delete any of them at any time.</summary>
    public List<DataFile> DataFiles()
    {
        using var call = Enter();
        var (options, error) = (rocksdb_livefiles_storage_info_options_create(), nint.Zero);
        rocksdb_livefiles_storage_info_options_set_include_checksum_info(options, 1);
        rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(options, ulong.MaxValue);
        var list = rocksdb_get_livefiles_storage_info(handle, options, ref error);
        rocksdb_livefiles_storage_info_options_destroy(options);
        Check(error);
        var files = new List<DataFile>();
        for (nuint i = 0; i < rocksdb_livefiles_storage_info_count(list); i++)
        {
            if (Marshal.PtrToStringUTF8(rocksdb_livefiles_storage_info_file_checksum_func_name(list, i))
                == "FileChecksumCrc32c")
            {
                var name = Marshal.PtrToStringUTF8(rocksdb_livefiles_storage_info_relative_filename(list, i))!;
                var checksum = new ReadOnlySpan<byte>(rocksdb_livefiles_storage_info_file_checksum(list, i), 4);
                files.Add(new DataFile(
                    System.IO.Path.Combine(Path, name),
                    (long)rocksdb_livefiles_storage_info_size(list, i),
                    BinaryPrimitives.ReadUInt32BigEndian(checksum)));
            }
        }

        rocksdb_livefiles_storage_info_destroy(list);
        return files;
    }

    /// <summary>Creates a directory that holds the database as it is now. Its table and blob files are hard links.
    /// </summary>
    public void CreateCheckpoint(string directory)
    {
        using var call = Enter();
        var error = nint.Zero;
        var checkpoints = rocksdb_checkpoint_object_create(handle, ref error);
        Check(error);
        rocksdb_checkpoint_create(checkpoints, directory, logBytesForFlush: ulong.MaxValue, ref error);
        rocksdb_checkpoint_object_destroy(checkpoints);
        Check(error);
        PrivateFiles.CloseToOthers(directory);
        PrivateFiles.CloseContentsToOthers(directory);
    }

    /// <summary>Ends the compactions, waits for the calls that are under way, and closes.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
        {
            return;
        }

        rocksdb_disable_manual_compaction(handle);
        gate.Close();
        lock (snapshots)
        {
            foreach (var snapshot in snapshots)
            {
                rocksdb_release_snapshot(handle, snapshot);
            }

            snapshots.Clear();
        }

        rocksdb_column_family_handle_destroy(Family);
        rocksdb_close(handle);
        FreeOptions();
    }

    private void FreeOptions()
    {
        foreach (var options in new[] { Options, FlushOptions }.Where(options => options != 0))
        {
            rocksdb_options_destroy(options);
        }

        deletions?.Dispose();
        memory.LeaveBlockCache();
    }

    /// <summary>The database stays open while this is held.</summary>
    internal readonly struct Call(CallGate gate, nint handle) : IDisposable
    {
        public nint Handle => handle;

        public void Dispose() => gate.Leave();
    }
}
