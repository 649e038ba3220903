namespace ShardedKv.Storage.Memory;

/// <summary>Bounds the memory of the <see cref="KeyBlocks"/> of all stores of a node. Thread-safe.</summary>
/// <param name="grown">Called without a lock when <see cref="Bytes"/> has changed noticeably.</param>
internal sealed class KeyCache(long bytesMax, Action? grown = null)
{
    /// <summary>A block takes longer to read than the few keys that a reader wants. So once the cache is full, only
    /// one miss in this many replaces a block.</summary>
    private const int MissesPerReplacement = 32;

    private const int GrowthSteps = 16;

    private readonly Lock gate = new();
    private readonly LinkedList<KeyBlocks.Block> oldestFirst = [];
    private long bytes;
    private long reportedStep;
    private int misses;

    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Whether a reader that has found no block should read one for the cache.</summary>
    public bool WantsBlock() =>
        Bytes < bytesMax - (bytesMax / GrowthSteps) || Interlocked.Increment(ref misses) % MissesPerReplacement == 0;

    /// <summary>The caller holds the lock of the block's store.</summary>
    public void Add(KeyBlocks.Block block)
    {
        lock (gate)
        {
            block.Node = oldestFirst.AddLast(block);
            bytes += block.Keys.Bytes;
        }
    }

    /// <inheritdoc cref="Add"/>
    public void Remove(KeyBlocks.Block block)
    {
        lock (gate)
        {
            oldestFirst.Remove(block.Node!);
            bytes -= block.Keys.Bytes;
        }
    }

    /// <summary>Drops blocks until the rest fit. The caller holds no lock.</summary>
    public void Trim()
    {
        while (Victim() is { } block)
        {
            block.Store.Replace(block, null);
        }

        var step = Bytes * GrowthSteps / bytesMax;
        if (Interlocked.Exchange(ref reportedStep, step) != step)
        {
            grown?.Invoke();
        }
    }

    /// <summary>A block that was used gets a second chance.</summary>
    /// <returns>Null if all fit.</returns>
    private KeyBlocks.Block? Victim()
    {
        lock (gate)
        {
            for (var left = oldestFirst.Count; bytes > bytesMax; left--)
            {
                var oldest = oldestFirst.First!;
                if (!oldest.Value.WasUsed || left == 0)
                {
                    return oldest.Value;
                }

                oldest.Value.WasUsed = false;
                oldestFirst.RemoveFirst();
                oldestFirst.AddLast(oldest);
            }

            return null;
        }
    }
}
