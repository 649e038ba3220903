using System.Diagnostics;

namespace ShardedKv.MixedWorkload.Clients;

/// <summary>Real time, for rounds against real processes.</summary>
public sealed class SystemClock : IWorkloadClock
{
    private readonly long _start = Stopwatch.GetTimestamp();

    public TimeSpan Now => Stopwatch.GetElapsedTime(_start);

    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay);
}
