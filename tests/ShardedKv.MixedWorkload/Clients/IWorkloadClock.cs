namespace ShardedKv.MixedWorkload.Clients;

/// <summary>The one monotonic clock that all clients of a round share.</summary>
public interface IWorkloadClock
{
    TimeSpan Now { get; }

    Task DelayAsync(TimeSpan delay);
}
