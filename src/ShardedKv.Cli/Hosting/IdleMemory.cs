namespace ShardedKv.Cli.Hosting;

/// <summary>Returns a stand-alone node's unused memory to the operating system once the node has become idle.</summary>
/// <remarks>The garbage collector only runs when the program allocates, and the program's settings make it keep what it
/// has had. An idle node would therefore stay at the size of its busiest moment.</remarks>
internal sealed class IdleMemory
{
    /// <summary>A node that allocates less than this in one interval is idle. A thousand sleeping groups allocate
    /// about half of it.</summary>
    public const long IdleAllocationMax = 128L << 20;

    /// <summary>The collection stops the process for a moment, which a smaller gain is not worth.</summary>
    public const long GainMin = 64L << 20;

    /// <summary>With more live data, the pause could be long enough to cause elections.</summary>
    public const long LiveBytesMax = 256L << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private long _allocated;
    private long _committedAfterLast;
    private bool _wasBusy = true;

    public static async Task RunAsync(CancellationToken stop)
    {
        var memory = new IdleMemory();
        using var timer = new PeriodicTimer(Interval);
        using var stopping = stop.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (memory.IsDue(GC.GetTotalAllocatedBytes(), GC.GetGCMemoryInfo().TotalCommittedBytes))
            {
                Collect(memory);
            }
        }
    }

    /// <summary>To be called once per interval.</summary>
    /// <param name="allocated">All bytes that the process has ever allocated.</param>
    /// <param name="committed">The memory that the managed heap takes now.</param>
    public bool IsDue(long allocated, long committed)
    {
        var isIdle = allocated - _allocated < IdleAllocationMax;
        _allocated = allocated;
        _wasBusy |= !isIdle;
        return isIdle && _wasBusy && committed - _committedAfterLast >= GainMin;
    }

    /// <summary>The next collection waits for another busy time, so that a light load is not paused again and again.
    /// </summary>
    public void Collected(long committed) => (_committedAfterLast, _wasBusy) = (committed, false);

    private static void Collect(IdleMemory memory)
    {
        var lastFull = new[] { GCKind.FullBlocking, GCKind.Background }
            .Select(GC.GetGCMemoryInfo)
            .MaxBy(collection => collection.Index);
        if (lastFull.PromotedBytes <= LiveBytesMax)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }

        memory.Collected(GC.GetGCMemoryInfo().TotalCommittedBytes);
    }
}
