using System.Diagnostics;

namespace ShardedKv.Cli.Hosting;

/// <summary>Kills this process when an orderly stop takes too long: a node that hangs must not outlive who started it.
/// What was acknowledged is on disk already.</summary>
internal sealed class StopWatchdog(TimeSpan stopTimeMax) : IDisposable
{
    private readonly Timer _timer = new(
        _ =>
        {
            Console.Error.WriteLine($"skv: the node did not stop within {stopTimeMax.TotalSeconds} s; killing it.");
            Process.GetCurrentProcess().Kill();
        },
        null, stopTimeMax, Timeout.InfiniteTimeSpan);

    /// <inheritdoc />
    public void Dispose() => _timer.Dispose();
}
