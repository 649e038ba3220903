namespace ShardedKv.Backups;

/// <summary>Runs work that waits for a backup's target on a thread of its own. A target that hangs must not take
/// threads away from clients' requests.</summary>
internal static class Blocking
{
    public static Task<T> RunAsync<T>(Func<T> work) => Task.Factory.StartNew(
        work,
        CancellationToken.None,
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
        TaskScheduler.Default);

    public static Task RunAsync(Action work) => RunAsync(() =>
    {
        work();
        return true;
    });
}
