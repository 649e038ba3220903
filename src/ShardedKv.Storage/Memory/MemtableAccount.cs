namespace ShardedKv.Storage.Memory;

/// <summary>One store's part in the node's memory. Changed under the store's lock.</summary>
internal sealed class MemtableAccount(StoreMemory memory, Action flush, Action trim, Action releaseKept)
{
    private long active;
    private long total;
    private long kept;
    private bool writtenOff;

    /// <summary>In the table that takes writes.</summary>
    public long ActiveBytes => Interlocked.Read(ref active);

    /// <summary>Whether a <see cref="Stores.KeptTable"/> counts toward the node's limit.</summary>
    public bool KeepsTable => KeptBytes > 0;

    public long KeptBytes => Interlocked.Read(ref kept);

    public void Flush() => flush();

    public void Trim() => trim();

    public void ReleaseKept() => releaseKept();

    public void Added(long bytes)
    {
        Interlocked.Add(ref active, bytes);
        total += bytes;
        memory.Add(bytes);
    }

    public void Froze()
    {
        memory.Froze(ActiveBytes);
        Interlocked.Exchange(ref active, 0);
    }

    /// <summary>The store now keeps a flushed table of this size instead of the previous one; 0 means none.</summary>
    public void Kept(long bytes) => Release(Interlocked.Exchange(ref kept, bytes));

    /// <summary>Nothing of this store counts from now on.</summary>
    public void WriteOff()
    {
        Froze();
        Release(total);
        writtenOff = true;
    }

    private void Release(long bytes)
    {
        if (!writtenOff)
        {
            total -= bytes;
            memory.Released(bytes);
        }
    }
}
