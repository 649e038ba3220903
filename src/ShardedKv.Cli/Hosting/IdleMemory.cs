using ShardedKv.Cli.Terminal;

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

    /// <summary>The longest wait between two collections of a node that stays idle, in intervals.</summary>
    public const int WaitMax = 128;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private long _allocated;
    private long _committedAfterLast;
    private int _idleIntervals;
    private int _wait = 1;

    /// <summary>In the last interval.</summary>
    public bool IsIdle { get; private set; }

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

            // Stores close their idle databases some time after the load has ended. This does not pause the process.
            if (memory.IsIdle)
            {
                Posix.TrimNativeHeap();
            }
        }
    }

    /// <summary>To be called once per interval.</summary>
    /// <param name="allocated">All bytes that the process has ever allocated.</param>
    /// <param name="committed">The memory that the managed heap takes now.</param>
    public bool IsDue(long allocated, long committed)
    {
        IsIdle = allocated - _allocated < IdleAllocationMax;
        _allocated = allocated;
        (_idleIntervals, _wait) = IsIdle ? (_idleIntervals + 1, _wait) : (0, 1);
        return _idleIntervals >= _wait && committed - _committedAfterLast >= GainMin;
    }

    /// <summary>Each collection doubles the wait for the next, so that a light load is not paused again and again.
    /// </summary>
    public void Collected(long committed) =>
        (_committedAfterLast, _idleIntervals, _wait) = (committed, 0, Math.Min(2 * _wait, WaitMax));

    private static void Collect(IdleMemory memory)
    {
        var lastFull = new[] { GCKind.FullBlocking, GCKind.Background }
            .Select(GC.GetGCMemoryInfo)
            .MaxBy(collection => collection.Index);
        if (lastFull.PromotedBytes <= LiveBytesMax)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            memory.Collected(GC.GetGCMemoryInfo().TotalCommittedBytes);
        }
        else
        {
            // That figure may be from the busy time. A background collection renews it without a long pause.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            memory.Collected(committed: 0);
        }
    }
}
