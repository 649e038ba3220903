using System.Diagnostics;

namespace ShardedKv.Persistence.Access;

/// <summary>Bounds the memory of all recoveries, queries and projections of a process. Only a reader with a turn reads
/// a large page, and it keeps the turn until that page is consumed. The others read small pages. The class is
/// thread-safe.</summary>
/// <remarks>A consumer can stall for any time, so nobody may depend on getting a turn. A reader waits for one only if
/// its next row is large by itself, and only while turns are being passed on.</remarks>
internal sealed class ReadBudget(int turns, TimeSpan stallsAfter) : IDisposable
{
    /// <summary>The size of a page of events that needs no turn.</summary>
    public const int FewBytes = 32 << 10;

    /// <summary>The objects of a page, and the transaction that a handler makes of it, take several times its bytes.
    /// </summary>
    private const long HeapBytesPerTurn = 64L << 20;

    private const int TurnsMax = 64;

    private readonly SemaphoreSlim _turns = new(turns);
    private long _passedAt = Stopwatch.GetTimestamp();

    /// <summary>For pages of events.</summary>
    public static ReadBudget Events { get; } = OfHeap();

    /// <summary>For pages of the index. A reader keeps one of these while it reads many pages of events, so these turns
    /// are counted apart.</summary>
    public static ReadBudget Pointers { get; } = OfHeap();

    /// <param name="stop">It also ends the turn, in case the reader is never disposed.</param>
    /// <returns>Null if there is no turn now.</returns>
    public IDisposable? TryTake(CancellationToken stop) => _turns.Wait(0, stop) ? Taken(stop) : null;

    /// <summary>Waits for a turn while turns are being passed on.</summary>
    /// <inheritdoc cref="TryTake" path="/param"/>
    /// <returns>Null if their holders have stalled.</returns>
    public async ValueTask<IDisposable?> WaitAsync(CancellationToken stop)
    {
        while (stallsAfter - Stopwatch.GetElapsedTime(Volatile.Read(ref _passedAt)) is { Ticks: > 0 } left)
        {
            if (await _turns.WaitAsync(left, stop).ConfigureAwait(false))
            {
                return Taken(stop);
            }
        }

        return TryTake(stop);
    }

    public void Dispose() => _turns.Dispose();

    private static ReadBudget OfHeap() => new(
        (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapBytesPerTurn, 1, TurnsMax),
        TimeSpan.FromSeconds(5));

    private Turn Taken(CancellationToken stop)
    {
        Volatile.Write(ref _passedAt, Stopwatch.GetTimestamp());
        return new(_turns, stop);
    }

    private sealed class Turn : IDisposable
    {
        private readonly CancellationTokenRegistration _atStop;
        private SemaphoreSlim? _turns;

        public Turn(SemaphoreSlim turns, CancellationToken stop)
        {
            _turns = turns;
            _atStop = stop.UnsafeRegister(static turn => ((Turn)turn!).Dispose(), this);
        }

        public void Dispose()
        {
            _atStop.Unregister();
            Interlocked.Exchange(ref _turns, null)?.Release();
        }
    }
}
