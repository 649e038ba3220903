using Akka.Actor;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Access;

/// <summary>Work that runs until a phase of the actor system's shutdown, which cancels it and waits a moment for its
/// end. The store still serves then, so its locks pass on at once.</summary>
internal sealed class BackgroundWork
{
    private static readonly TimeSpan EndWaitMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly CancellationToken _stop;
    private Task _work = Task.CompletedTask;

    public BackgroundWork(ActorSystem system, string phase, string name)
    {
        var stop = new CancellationTokenSource();
        _stop = stop.Token;
        system.WhenTerminated.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
        CoordinatedShutdown.Get(system).AddTask(phase, name, async () =>
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await _work.EndsWithinAsync(EndWaitMax).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
    }

    public void Run(Func<CancellationToken, Task> work)
    {
        lock (_lock)
        {
            _work = Task.WhenAll(_work, Task.Run(() =>
            {
                CallSpans.EnterBackground();
                return work(_stop);
            }));
        }
    }
}
