using Akka.Actor;

namespace ShardedKv.Actors.Scheduling;

/// <summary>Work that an actor system has asked its scheduler to do.</summary>
/// <param name="Interval">The least time between two runs; null if it runs once.</param>
internal sealed record ScheduledJob(Action Run, TimeSpan? Interval, ICancelable? Cancelable)
{
    public bool IsCancelled => Cancelable is { IsCancellationRequested: true };
}
