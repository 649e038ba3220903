namespace ShardedKv.Cli.Hosting;

/// <summary>Starts the thread pool's threads before a node needs them. The program's runtime settings keep them.</summary>
/// <remarks>
/// Starting a thread takes file descriptors, and .NET ends the process when its pool cannot start one. Without this, a
/// shortage of descriptors that the node would outlast could end it at any moment.
/// </remarks>
internal static class PoolThreads
{
    private static readonly int Count = Math.Max(16, 2 * Environment.ProcessorCount);
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(2);

    public static async Task StartAsync()
    {
        ThreadPool.GetMinThreads(out var min, out var ioMin);
        ThreadPool.GetMaxThreads(out var max, out var ioMax);
        ThreadPool.SetMinThreads(Math.Max(min, Count), ioMin);
        using (var together = new Barrier(Count))
        {
            await Task.WhenAll(Enumerable.Range(0, Count).Select(_ => Task.Run(() => together.SignalAndWait(StartMax))))
                .ConfigureAwait(false);
        }

        // Lowering the maximum for a moment makes the pool run as few threads at once as it did before.
        ThreadPool.SetMinThreads(min, ioMin);
        ThreadPool.SetMaxThreads(min, ioMax);
        ThreadPool.SetMaxThreads(max, ioMax);
    }
}
