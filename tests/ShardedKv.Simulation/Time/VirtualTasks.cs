using ShardedKv.MixedWorkload.Clients;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Time;

/// <summary>Runs asynchronous code on the world's thread and in its time, so the seed decides its order.</summary>
/// <remarks>Without a synchronization context, an await continues inside the call that completes its task.</remarks>
internal sealed class VirtualTasks(VirtualTime time) : IWorkloadClock
{
    private readonly int _thread = Environment.CurrentManagedThreadId;

    public TimeSpan Now => time.Now;

    /// <summary>Keeps a test runner's synchronization context from moving continuations to other threads.</summary>
    public static void Inline(Action action)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    public Task DelayAsync(TimeSpan delay) => Begin<bool>(end => time.After(delay, () => end(true)));

    /// <summary>The work and its continuation are each a step of their own, so neither runs inside the other.</summary>
    /// <param name="work">Gets the action that completes the task.</param>
    public Task<T> Begin<T>(Action<Action<T>> work)
    {
        Invariant.Holds(Environment.CurrentManagedThreadId == _thread, "asynchronous code stays on the world's thread");
        var source = new TaskCompletionSource<T>();
        time.After(TimeSpan.Zero, () => work(End));
        return source.Task;

        void End(T result) => time.After(TimeSpan.Zero, () => Inline(() => source.SetResult(result)));
    }
}
