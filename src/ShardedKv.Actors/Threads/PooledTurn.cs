using Akka.Dispatch;

namespace ShardedKv.Actors.Threads;

/// <summary>A turn that waits for a thread: its usual one or the <see cref="ReserveThread"/>, whichever is first.
/// </summary>
internal sealed class PooledTurn(IRunnable turn) : IRunnable
{
    private IRunnable? _turn = turn;

    /// <summary>As <see cref="Environment.TickCount64"/> counts.</summary>
    public long QueuedAt { get; } = Environment.TickCount64;

    public bool IsTaken => Volatile.Read(ref _turn) is null;

    public void Execute() => Run();

    public void Run()
    {
        if (Interlocked.Exchange(ref _turn, null) is { } taken)
        {
            using var stretch = RequestThreads.Begin();
            taken.Run();
        }
    }
}

/// <summary>A turn in which callers go on with their replies. It may take long, so only the pool runs it late.</summary>
internal interface ICallerTurn : IRunnable;
