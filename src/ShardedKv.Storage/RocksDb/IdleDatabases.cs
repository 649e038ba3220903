namespace ShardedKv.Storage.RocksDb;

/// <summary>Closes the databases of a node's stores that nobody has used for a while. Thread-safe.</summary>
/// <remarks>An open database takes about 200 KiB and eight file descriptors, however little it holds. That only matters
/// with many of them, so a node with few never pays for opening one again.</remarks>
/// <param name="keptOpenMax">Nothing is closed unless the node has more databases than this.</param>
/// <param name="interval">A database is closed after it has been unused for one to two of these.</param>
internal sealed class IdleDatabases(int keptOpenMax, TimeSpan interval)
{
    private readonly HashSet<RocksAccess> databases = [];
    private bool isWatching;

    public IdleDatabases()
        : this(RocksOptions.RoomyDatabasesMax, TimeSpan.FromSeconds(15))
    {
    }

    public void Add(RocksAccess database)
    {
        lock (databases)
        {
            databases.Add(database);
            if (!isWatching && databases.Count > keptOpenMax)
            {
                isWatching = TryStartThread();
            }
        }
    }

    public void Remove(RocksAccess database)
    {
        lock (databases)
        {
            databases.Remove(database);
        }
    }

    /// <summary>Takes one step of what the thread does after each interval.</summary>
    /// <returns>False if there are too few databases.</returns>
    public bool CloseUnused()
    {
        RocksAccess[] all;
        lock (databases)
        {
            if (databases.Count <= keptOpenMax)
            {
                return isWatching = false;
            }

            all = [.. databases];
        }

        Array.ForEach(all, database => database.CloseIfIdle());
        return true;
    }

    /// <summary>Closing waits for the disk, so it has a thread of its own.</summary>
    private bool TryStartThread()
    {
        try
        {
            new Thread(Watch) { IsBackground = true, Name = "store-idle" }.UnsafeStart();
            return true;
        }
        catch (Exception shortage) when (shortage is OutOfMemoryException or ThreadStartException)
        {
            // The databases stay open, and the next one that is added tries again.
            return false;
        }
    }

    private void Watch()
    {
        do
        {
            Thread.Sleep(interval);
        }
        while (CloseUnusedIfPossible());
    }

    private bool CloseUnusedIfPossible()
    {
        try
        {
            return CloseUnused();
        }
        catch (OutOfMemoryException)
        {
            return true;
        }
    }
}
