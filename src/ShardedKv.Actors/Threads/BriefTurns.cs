using Akka.Dispatch;

namespace ShardedKv.Actors.Threads;

/// <summary>Lets the thread pool run those turns of the <see cref="DiskThreads"/> that seldom wait for the disk.
/// Thread-safe.</summary>
/// <remarks>On a busy node, a disk thread that wakes for every small entry displaces a thread of the pool each time.
/// In the pool's queue the turn waits until a processor is free, and entries gather meanwhile. A turn can still meet a
/// slow disk, so these turns get only a part of the pool, and none of it for a while after one has taken long.</remarks>
/// <param name="onDiskThread">Has a disk thread run the turn.</param>
/// <param name="atOnceMax">The threads of the pool that can be waiting for the disk at worst.</param>
internal sealed class BriefTurns(Action<IRunnable> onDiskThread, int atOnceMax, TimeProvider time)
{
    public static readonly TimeSpan TurnTimeMax = TimeSpan.FromMilliseconds(50);
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    [ThreadStatic]
    private static bool _isExpected;

    private readonly long _createdAt = time.GetTimestamp();
    private long _pausedUntil;
    private int _running;

    public int Running => Volatile.Read(ref _running);

    private TimeSpan Now => time.GetElapsedTime(_createdAt);

    /// <summary>Until the result is disposed, the turns that this thread starts count as brief.</summary>
    public static Expectation Expect(bool isBrief)
    {
        _isExpected = isBrief;
        return default;
    }

    /// <returns>False if the turn is for a disk thread.</returns>
    public bool TryTake(IRunnable turn)
    {
        if (!_isExpected || Running >= atOnceMax || Now.Ticks < Volatile.Read(ref _pausedUntil))
        {
            return false;
        }

        RequestThreads.RunLater(new Turn(this, turn));
        return true;
    }

    private void Run(IRunnable turn)
    {
        if (!Thread.CurrentThread.IsThreadPoolThread)
        {
            // The pool is backed up, and the reserve thread must not wait for the disk.
            BeginPause();
            onDiskThread(turn);
            return;
        }

        try
        {
            if (Interlocked.Increment(ref _running) > atOnceMax)
            {
                onDiskThread(turn);
                return;
            }

            var began = Now;
            using var replies = RequestThreads.BeginLongTurn();
            turn.Run();
            if (Now - began > TurnTimeMax)
            {
                BeginPause();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private void BeginPause() => Volatile.Write(ref _pausedUntil, (Now + Pause).Ticks);

    internal readonly ref struct Expectation
    {
#pragma warning disable CA1822 // A using statement needs an instance method.
        public void Dispose() => _isExpected = false;
#pragma warning restore CA1822
    }

    private sealed class Turn(BriefTurns turns, IRunnable turn) : IRunnable
    {
        public void Execute() => Run();

        public void Run() => turns.Run(turn);
    }
}
