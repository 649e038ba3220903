using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>Syncs a file of its own beside the nodes' data, and notes when the disk kept it waiting. No store could
/// have acknowledged a write in those times.</summary>
internal sealed class DiskProbe(string path)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan StallMin = TimeSpan.FromMilliseconds(50);

    private readonly List<(long From, long To)> _stalls = [];

    /// <summary>As timestamps. Read them when the run has ended.</summary>
    public IReadOnlyList<(long From, long To)> Stalls => _stalls;

    public Task RunAsync(CancellationToken end) => Task.Factory.StartNew(
        () => Run(end), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Run(CancellationToken end)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        while (!end.WaitHandle.WaitOne(Pause))
        {
            var began = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, [1], 0);
            RandomAccess.FlushToDisk(file);
            if (Stopwatch.GetElapsedTime(began) >= StallMin)
            {
                _stalls.Add((began, Stopwatch.GetTimestamp()));
            }
        }
    }
}
