using System.Runtime.InteropServices;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

internal enum RocksMode
{
    /// <summary>Changes no file, so it also works on a full disk.</summary>
    Read,

    Write,

    /// <summary>As <see cref="Write"/>, in an empty directory.</summary>
    Create,
}

/// <summary>The native objects of a database, from one opening until it is closed.</summary>
internal sealed class RocksConnection : IDisposable
{
    /// <summary>For its lock, its logs and its directories.</summary>
    private const int OwnDescriptors = 7;

    private readonly StoreMemory memory;
    private readonly nint cache;
    private nint bulkOptions;

    /// <param name="cutsAtShards">As in <see cref="RocksOptions.Create"/>.</param>
    /// <exception cref="StoreException">The database does not open.</exception>
    public RocksConnection(string path, StoreMemory memory, RocksMode mode, bool cutsAtShards)
    {
        RocksLibrary.Require(path);
        (this.memory, IsWritable) = (memory, mode != RocksMode.Read);
        cache = memory.EnterBlockCache();
        try
        {
            var use = mode == RocksMode.Create ? OptionsUse.NewDatabase : OptionsUse.Database;
            var isOneOfMany = memory.OpenDatabases > RocksOptions.RoomyDatabasesMax;
            Options = RocksOptions.Create(path, cache, use, cutsAtShards, isOneOfMany);
            FlushOptions = IsWritable ? RocksOptions.Create(path, cache, OptionsUse.FlushFile) : 0;
            Deletions = new DeletionPace(Options);
            Handle = Patiently.Open(() => Open(path));
            Family = rocksdb_get_default_column_family_handle(Handle);
            if (IsWritable)
            {
                // RocksDB creates its files open to all. The directory's own mode protects those that come later.
                PrivateFiles.CloseContentsToOthers(path);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public CallGate Gate { get; } = new();

    public bool IsWritable { get; }

    public nint Handle { get; }

    /// <summary>The only column family, for the calls that need it named.</summary>
    public nint Family { get; }

    public nint Options { get; }

    /// <summary>For the table file of a flush. Only while <see cref="IsWritable"/>.</summary>
    public nint FlushOptions { get; }

    public DeletionPace Deletions { get; }

    /// <summary>The size of the first level that is in force. Only the flusher uses it.</summary>
    public long FirstLevelBytes { get; set; } = RocksOptions.FirstLevelBytesMax;

    public DatabaseSizes Sizes => new(
        Property("total-sst-files-size") + Property("total-blob-file-size"),
        Property("live-blob-file-size"),
        Property("live-blob-file-garbage-size"));

    /// <summary>About the most that the database needs for its present files.</summary>
    public int Descriptors
    {
        get
        {
            var list = rocksdb_livefiles(Handle);
            var files = rocksdb_livefiles_count(list) + Property("num-blob-files");
            rocksdb_livefiles_destroy(list);
            return OwnDescriptors + (int)Math.Min(files, RocksOptions.OpenFilesMax);
        }
    }

    /// <summary>Closing would interrupt or postpone a compaction.</summary>
    public bool IsCompacting =>
        IsWritable && (Property("num-running-compactions") > 0 || Property("compaction-pending") > 0);

    /// <summary>For the table files of a bulk load or of sorted runs. Only the database's writer calls it.</summary>
    public nint BulkOptions(string path) =>
        bulkOptions != 0 ? bulkOptions : bulkOptions = RocksOptions.Create(path, cache, OptionsUse.BulkFile);

    /// <param name="name">Without "rocksdb." in front.</param>
    public long Property(string name)
    {
        var text = rocksdb_property_value(Handle, "rocksdb." + name);
        var value = Marshal.PtrToStringUTF8(text);
        rocksdb_free(text);
        return long.TryParse(value, out var number) ? number : throw new InvariantException($"RocksDB knows {name}");
    }

    /// <summary>No call may be under way, and all snapshots must be released.</summary>
    public void Dispose()
    {
        if (Handle != 0)
        {
            rocksdb_column_family_handle_destroy(Family);
            rocksdb_close(Handle);
        }

        foreach (var options in new[] { Options, FlushOptions, bulkOptions }.Where(options => options != 0))
        {
            rocksdb_options_destroy(options);
        }

        Deletions?.Dispose();
        memory.LeaveBlockCache();
    }

    private nint Open(string path)
    {
        var error = nint.Zero;
        var handle = IsWritable
            ? rocksdb_open(Options, path, ref error)
            : rocksdb_open_for_read_only(Options, path, 0, ref error);
        RocksFailures.ThrowIfSet(path, error);
        return handle;
    }
}

/// <param name="FileBytes">The table and blob files together.</param>
/// <param name="BlobBytes">The blob files that are in use, garbage included.</param>
internal sealed record DatabaseSizes(long FileBytes, long BlobBytes, long BlobGarbageBytes)
{
    public static DatabaseSizes None { get; } = new(0, 0, 0);
}

/// <summary>The connection stays open while this is held.</summary>
internal readonly struct RocksCall(RocksConnection connection) : IDisposable
{
    public RocksConnection Connection => connection;

    public nint Handle => connection.Handle;

    public void Dispose() => connection.Gate.Leave();
}
