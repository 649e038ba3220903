using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>A table or blob file, with the length and the CRC-32C that it was written with.</summary>
internal readonly record struct DataFile(string Path, long Bytes, uint Checksum);

/// <summary>One RocksDB database. Any thread may call it, also while another closes it.</summary>
/// <remarks>It is only ever given whole table files (<see cref="Ingest"/>), so its own memtables and its write-ahead
/// log stay empty. The store's memtables are the only ones, and the Raft log is the only write-ahead log.</remarks>
internal sealed unsafe class RocksDatabase : IDisposable
{
    private const int VerifyReadBytes = 1 << 20;
    private const byte RewritesLastLevel = 3;
    private const int ForcesBlobCollection = 0;

    private readonly StoreMemory memory;
    private readonly RocksAccess access;
    private readonly bool cutsAtShards;
    private Func<LogPosition>? applied;
    private volatile bool lacksHardLinks;

    private RocksDatabase(string path, StoreMemory memory, RocksMode mode, bool cutsAtShards = false)
    {
        (Path, this.memory, this.cutsAtShards) = (path, memory, cutsAtShards);
        access = new RocksAccess(path, new RocksConnection(path, memory, mode, cutsAtShards), Reconnect);
    }

    public string Path { get; }

    /// <summary>All 0 once the database is disposed of.</summary>
    public DatabaseSizes Sizes => access.Sizes;

    /// <param name="path">An empty directory.</param>
    public static RocksDatabase Create(string path, StoreMemory memory) => new(path, memory, RocksMode.Create);

    /// <param name="cutsAtShards">As in <see cref="RocksOptions.Create"/>.</param>
    public static RocksDatabase Open(string path, StoreMemory memory, bool cutsAtShards) =>
        new(path, memory, RocksMode.Write, cutsAtShards);

    /// <summary>Changes none of its files.</summary>
    public static RocksDatabase OpenToRead(string path, StoreMemory memory) => new(path, memory, RocksMode.Read);

    /// <summary>Lets <see cref="IdleDatabases"/> close the database between its uses.</summary>
    /// <param name="expected">The position that it must have when it is opened again.</param>
    public void CloseWhenIdle(Func<LogPosition> expected)
    {
        applied = expected;
        memory.IdleDatabases.Add(access);
    }

    /// <summary>Keeps the database open until the result is disposed of. Do not enter again meanwhile.</summary>
    /// <exception cref="StoreException">It was disposed of, or does not open again.</exception>
    public RocksCall EnterToRead() => access.Enter(RocksMode.Read);

    /// <summary>As <see cref="EnterToRead"/>, but the caller may enter again.</summary>
    public RocksCall EnterToWrite() => access.Enter(RocksMode.Write);

    /// <inheritdoc cref="RocksAccess.TryEnter"/>
    public bool TryEnter(RocksMode mode, out RocksCall call) => access.TryEnter(mode, out call);

    public void Check(nint error) => RocksFailures.ThrowIfSet(Path, error);

    public RocksSnapshot CreateSnapshot() => access.CreateSnapshot();

    public void Release(RocksSnapshot snapshot) => access.Release(snapshot);

    /// <summary>Verifies synced table files and adds all their rows at once, durably. The files themselves stay.
    /// </summary>
    /// <remarks>The files are linked, or copied if the disk has no hard links. RocksDB's own fallback to copying does
    /// not cover that case: Linux reports it as EPERM, which RocksDB takes for a failure of the disk.</remarks>
    public void Ingest(params string[] files)
    {
        try
        {
            Patiently.Run(() => Add(files, links: !lacksHardLinks));
        }
        catch (StoreException refused) when (refused.IsRefusedLink)
        {
            Patiently.Run(() => Add(files, links: false));
            lacksHardLinks = true;
        }
    }

    /// <param name="name">Without "rocksdb." in front.</param>
    public long Property(string name)
    {
        using var call = EnterToWrite();
        return call.Connection.Property(name);
    }

    /// <summary>About how much the table files hold of [first, end), compressed and with deleted rows.</summary>
    public long StoredBytes(byte[] first, byte[] end)
    {
        using var call = EnterToRead();
        var (firstLength, endLength, bytes, error) = ((nuint)first.Length, (nuint)end.Length, 0UL, nint.Zero);
        fixed (byte* firstBytes = first, endBytes = end)
        {
            rocksdb_approximate_sizes(
                call.Handle, 1, &firstBytes, &firstLength, &endBytes, &endLength, &bytes, ref error);
        }

        Check(error);
        return (long)bytes;
    }

    /// <inheritdoc cref="DeletionPace.Adapt"/>
    public bool PaceDeletions(Func<long> freeBytes)
    {
        using var call = EnterToWrite();
        return call.Connection.Deletions.Adapt(Sizes.FileBytes, freeBytes);
    }

    public void SetOptions(params (string Name, long Value)[] options)
    {
        using var call = EnterToWrite();
        var error = nint.Zero;
        rocksdb_set_options(
            call.Handle, options.Length, [.. options.Select(option => option.Name)],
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
        using var call = EnterToWrite();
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

        rocksdb_compact_range_opt(call.Handle, options, first, (nuint)first.Length, last, (nuint)last.Length);
        rocksdb_compactoptions_destroy(options);
    }

    /// <summary>The first and the last key of each file of the last level that may hold rows for a snapshot only.
    /// A compaction that has dropped all such rows leaves every sequence number at zero.</summary>
    public List<(byte[] First, byte[] Last)> FilesWithOldVersions()
    {
        using var call = EnterToWrite();
        var (list, files) = (rocksdb_livefiles(call.Handle), new List<(byte[], byte[])>());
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
        using var call = EnterToRead();
        var (options, error) = (rocksdb_livefiles_storage_info_options_create(), nint.Zero);
        rocksdb_livefiles_storage_info_options_set_include_checksum_info(options, 1);
        rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(options, ulong.MaxValue);
        var list = rocksdb_get_livefiles_storage_info(call.Handle, options, ref error);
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
        using var call = EnterToWrite();
        var error = nint.Zero;
        var checkpoints = rocksdb_checkpoint_object_create(call.Handle, ref error);
        Check(error);
        rocksdb_checkpoint_create(checkpoints, directory, logBytesForFlush: ulong.MaxValue, ref error);
        rocksdb_checkpoint_object_destroy(checkpoints);
        Check(error);
        PrivateFiles.CloseToOthers(directory);
        PrivateFiles.CloseContentsToOthers(directory);
    }

    /// <inheritdoc cref="RocksAccess.Dispose"/>
    public void Dispose()
    {
        memory.IdleDatabases.Remove(access);
        access.Dispose();
    }

    private void Add(string[] files, bool links)
    {
        using var call = EnterToWrite();
        var (options, error) = (rocksdb_ingestexternalfileoptions_create(), nint.Zero);
        rocksdb_ingestexternalfileoptions_set_link_files(options, links ? (byte)1 : (byte)0);
        rocksdb_ingestexternalfileoptions_set_fill_cache(options, 0);
        rocksdb_ingestexternalfileoptions_set_verify_checksums_before_ingest(options, 1);
        rocksdb_ingestexternalfileoptions_set_verify_checksums_readahead_size(options, VerifyReadBytes);
        rocksdb_ingest_external_file(call.Handle, files, (nuint)files.Length, options, ref error);
        access.NoteChange();
        rocksdb_ingestexternalfileoptions_destroy(options);
        Check(error);
    }

    /// <summary>RocksDB takes a damaged end of its list of files for a crash, and opens an earlier state. The store
    /// has long reported the later one as durable, and would go on without the writes between them.</summary>
    private RocksConnection Reconnect(RocksMode mode)
    {
        var connection = new RocksConnection(Path, memory, mode, cutsAtShards);
        try
        {
            var (found, expected) = (RocksReader.ReadState(Path, connection).Applied, applied?.Invoke());
            return found == expected
                ? connection
                : throw StoreException.Damaged(Path, $"It was closed at position {expected}, but opens at {found}");
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
