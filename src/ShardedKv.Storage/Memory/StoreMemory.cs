using System.Numerics;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Memory;

/// <summary>What all stores of one node may hold in memory together, since their number is the node's and not a store's to know. Give
/// each of them the same one.</summary>
/// <remarks>Memtables: above half of the bound in tables that take writes, the largest of them is flushed before its time; at the bound
/// every Write waits until a flush has made room, and one batch of each store may pass it. A failed store's tables do not count,
/// since it takes no more. Pages: every connection to a file gets an equal share of the bound, at least
/// <see cref="CacheBytesPerConnectionMin"/>; when stores are opened the others give back within a moment. All RocksDB
/// stores share one block cache of the same bound. While stores of both engines are open, each engine has half. The
/// engines' caches shrink as <see cref="Rows"/> grows to five eighths of the bound, and <see cref="Keys"/> to
/// one.</remarks>
internal sealed class StoreMemory
{
    /// <summary>Below this SQLite reads its inner pages again and again; with more connections than that, the bound on pages is passed.
    /// </summary>
    public const long CacheBytesPerConnectionMin = 16 * StoreFile.PageBytes;

    /// <summary>Cached keys are on the heap, of which they may take this part.</summary>
    private const int HeapShareOfKeys = 16;

    private readonly object gate = new();
    private readonly List<MemtableAccount> accounts = [];
    private readonly RocksCache blockCache;
    private long memtableBytes;
    private long activeBytes;
    private int connections;
    private long cacheBytesPerConnection;

    public StoreMemory(long memtableBytesMax, long cacheBytesMax)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(memtableBytesMax);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(cacheBytesMax);
        MemtableBytesMax = memtableBytesMax;
        CacheBytesMax = cacheBytesMax;
        cacheBytesPerConnection = cacheBytesMax;
        blockCache = new RocksCache(cacheBytesMax);
        var heapBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        Rows = new RowCache(Math.Max(cacheBytesMax / 8 * 5, 2 * RowCache.RowBytesMax), () => Share(0));
        Keys = new KeyCache(Math.Clamp(cacheBytesMax / 8, 1, heapBytes / HeapShareOfKeys), () => Share(0));
    }

    public long MemtableBytesMax { get; }

    public long CacheBytesMax { get; }

    /// <summary>Held by memtables now, overhead included.</summary>
    public long MemtableBytes => Interlocked.Read(ref memtableBytes);

    /// <summary>Each connection's share, in powers of two, so that an opening seldom changes it.</summary>
    public long CacheBytesPerConnection => Volatile.Read(ref cacheBytesPerConnection);

    /// <summary>Whether a store may keep a table that it has flushed. The table counts until it is released, which
    /// happens before a writer waits for the node's limit.</summary>
    internal bool HasSpaceToSpare => MemtableBytes <= MemtableBytesMax / 2;

    /// <summary>The part of <see cref="MemtableBytes"/> that has yet to be flushed, and will then take at most about as
    /// much disk space.</summary>
    internal long UnflushedBytes
    {
        get
        {
            lock (gate)
            {
                return Math.Max(0, MemtableBytes - accounts.Sum(account => account.KeptBytes));
            }
        }
    }

    internal RowCache Rows { get; }

    internal KeyCache Keys { get; }

    internal IdleDatabases IdleDatabases { get; init; } = new();

    /// <summary>The number of open RocksDB databases.</summary>
    internal int OpenDatabases => blockCache.Users;

    /// <summary>The native memory that the block cache of the RocksDB stores holds now.</summary>
    internal long BlockCacheBytes => blockCache.Bytes;

    /// <summary>For a store that is used without a node.</summary>
    internal static StoreMemory OfOneStore() => new(64 * 1024 * 1024, 8 * 1024 * 1024);

    /// <param name="flush">Flushes the store's active table soon.</param>
    /// <param name="trim">Applies the share soon.</param>
    /// <param name="releaseKept">Releases the table that the store has kept since its last flush, at once.</param>
    internal MemtableAccount Enter(Action flush, Action trim, Action releaseKept)
    {
        var account = new MemtableAccount(this, flush, trim, releaseKept);
        lock (gate)
        {
            accounts.Add(account);
        }

        return account;
    }

    internal void Leave(MemtableAccount account)
    {
        lock (gate)
        {
            accounts.Remove(account);
            Monitor.PulseAll(gate);
        }
    }

    internal void Opened() => Share(+1);

    internal void Closed() => Share(-1);

    /// <returns>The native cache, which stays until <see cref="LeaveBlockCache"/>.</returns>
    internal nint EnterBlockCache()
    {
        var cache = blockCache.Enter();
        Share(0);
        return cache;
    }

    internal void LeaveBlockCache()
    {
        blockCache.Leave();
        Share(0);
    }

    /// <summary>Blocks at the bound. Called without any lock of the store's.</summary>
    /// <param name="stopped">The store takes no more, so its writer must not wait.</param>
    /// <param name="waits">Called before each wait.</param>
    internal void WaitForRoom(Func<bool> stopped, Action waits)
    {
        while (MemtableBytes >= MemtableBytesMax && !stopped())
        {
            if (HolderOfKeptTable() is { } holder)
            {
                holder.ReleaseKept();
                continue;
            }

            waits();
            LargestActive()?.Flush();
            lock (gate)
            {
                if (MemtableBytes >= MemtableBytesMax && !stopped())
                {
                    // A pulse that came before is seen by the check; the time is for a store that fails without one.
                    Monitor.Wait(gate, TimeSpan.FromSeconds(1));
                }
            }
        }
    }

    internal void Add(long bytes)
    {
        Interlocked.Add(ref memtableBytes, bytes);
        Interlocked.Add(ref activeBytes, bytes);
    }

    /// <summary>Called without any lock of the store's.</summary>
    internal void FlushLargestWhenDue()
    {
        if (Interlocked.Read(ref activeBytes) > MemtableBytesMax / 2)
        {
            LargestActive()?.Flush();
        }
    }

    internal void Froze(long bytes) => Interlocked.Add(ref activeBytes, -bytes);

    internal void Released(long bytes)
    {
        Interlocked.Add(ref memtableBytes, -bytes);
        lock (gate)
        {
            Monitor.PulseAll(gate);
        }
    }

    private MemtableAccount? HolderOfKeptTable()
    {
        lock (gate)
        {
            return accounts.Find(account => account.KeepsTable);
        }
    }

    private MemtableAccount? LargestActive()
    {
        lock (gate)
        {
            return accounts.MaxBy(account => account.ActiveBytes);
        }
    }

    private void Share(int change)
    {
        MemtableAccount[] others;
        lock (gate)
        {
            connections += change;
            var left = Math.Max(CacheBytesMax / 4, CacheBytesMax - Rows.Bytes - Keys.Bytes);
            blockCache.Limit(connections > 0 ? left / 2 : left);
            var share = (blockCache.IsInUse ? left / 2 : left) / Math.Max(1, connections);
            var rounded = Math.Max(CacheBytesPerConnectionMin, 1L << BitOperations.Log2((ulong)Math.Max(1, share)));
            if (rounded == cacheBytesPerConnection)
            {
                return;
            }

            Volatile.Write(ref cacheBytesPerConnection, rounded);
            others = [.. accounts];
        }

        foreach (var account in others)
        {
            account.Trim();
        }
    }
}
