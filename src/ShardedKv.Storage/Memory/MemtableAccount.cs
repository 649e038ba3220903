namespace ShardedKv.Storage.Memory;

/// <summary>One store's part in the node's memory. Changed under the store's lock.</summary>
internal sealed class MemtableAccount(StoreMemory memory, Action flush, Action trim, Action releaseFlushed)
{
    private long active;
    private long total;
    private long flushed;
    private bool writtenOff;

    /// <summary>In the table that takes writes.</summary>
    public long ActiveBytes => Interlocked.Read(ref active);

    /// <summary>A table that is on disk already still counts.</summary>
    public bool HoldsFlushed => Interlocked.Read(ref flushed) > 0;

    public void Flush() => flush();

    public void Trim() => trim();

    public void ReleaseFlushed() => releaseFlushed();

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

    /// <summary>The table takes the place of the one that was flushed before it.</summary>
    public void Flushed(long bytes) => Release(Interlocked.Exchange(ref flushed, bytes));

    public void ReleasedFlushed() => Flushed(0);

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
