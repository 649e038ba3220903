using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>Makes a new store out of rows in key order, as a snapshot brings them, without memtable, journal or syncs in between.
/// The store has another name until <see cref="Finish"/>; what a crash or <see cref="Dispose"/> leaves before that is deleted by the next
/// opening or load of the same path. Used by one thread at a time.</summary>
internal sealed class StoreBulkLoad : IDisposable
{
    private readonly string path;
    private readonly IStoreLoad load;
    private byte[] last = [];
    private int lastLength = -1;
    private bool ended;

    private StoreBulkLoad(string path, OrderedStoreOptions options)
    {
        this.path = path;
        load = options.Engine() == StoreEngine.RocksDb
            ? new RocksLoad(path, options.Memory ?? StoreMemory.OfOneStore())
            : new SqliteLoad(path, options.MayUpgrade() ? StoreFile.NewestFormat : StoreFile.FirstFormat);
    }

    /// <summary>Rows added so far.</summary>
    public long Rows { get; private set; }

    /// <summary>Bytes of keys and values added so far.</summary>
    public long Bytes { get; private set; }

    /// <param name="path">Of the store to be, in a directory that is there. Locked against opening and other loads in this process.</param>
    /// <exception cref="StoreException">There is a file, the path is in use, or the directory is out of reach.</exception>
    public static StoreBulkLoad Create(string path) => Create(path, mayUpgrade: true);

    /// <inheritdoc cref="Create(string)"/>
    /// <param name="mayUpgrade">As <see cref="OrderedStoreOptions.MayUpgrade"/>.</param>
    public static StoreBulkLoad Create(string path, bool mayUpgrade) =>
        Create(path, new OrderedStoreOptions { MayUpgrade = () => mayUpgrade });

    /// <inheritdoc cref="Create(string)"/>
    /// <param name="options">Say which engine and format the store gets.</param>
    internal static StoreBulkLoad Create(string path, OrderedStoreOptions options)
    {
        var fullPath = Path.GetFullPath(path);
        OpenStores.Enter(fullPath);
        try
        {
            return Path.Exists(fullPath)
                ? throw new StoreException(
                    StoreFailure.InUse, fullPath, "A store already exists here; a bulk load must create a new one")
                : new StoreBulkLoad(fullPath, options);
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

    /// <summary>Adds one row. After a failure the load can only be disposed.</summary>
    /// <exception cref="ArgumentException">The key is not above the last one.</exception>
    /// <exception cref="StoreException">The disk is full or refuses.</exception>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ObjectDisposedException.ThrowIf(ended, this);
        if (lastLength >= 0 && key.SequenceCompareTo(last.AsSpan(0, lastLength)) <= 0)
        {
            throw new ArgumentException(
                $"the key {Convert.ToHexString(key)} is not greater than the previous key, "
                + $"{Convert.ToHexString(last.AsSpan(0, lastLength))}",
                nameof(key));
        }

        load.Add(key, value);
        Remember(key);
        Rows++;
        Bytes += key.Length + value.Length;
    }

    /// <summary>Makes the store whole at a position, and durable. From then on it can be opened.</summary>
    /// <exception cref="StoreException">The disk is full or refuses; the load can only be disposed.</exception>
    public void Finish(LogPosition applied)
    {
        ObjectDisposedException.ThrowIf(ended, this);
        try
        {
            load.Finish(applied);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StoreException(StoreFailure.InputOutput, path, failure.Message, failure);
        }

        ended = true;
        OpenStores.Leave(path);
    }

    /// <summary>Deletes what is not finished.</summary>
    public void Dispose()
    {
        if (ended)
        {
            return;
        }

        ended = true;
        load.Dispose();
        OpenStores.Leave(path);
    }

    private void Remember(ReadOnlySpan<byte> key)
    {
        if (last.Length < key.Length)
        {
            last = new byte[Math.Max(2 * last.Length, key.Length)];
        }

        key.CopyTo(last);
        lastLength = key.Length;
    }
}
