using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Replicas;

/// <summary>Sends a replica its ticks: at the Raft interval while it is awake, and seldom while its group sleeps.
/// </summary>
internal sealed class ReplicaTicks
{
    /// <summary>A sleeping follower asks its leader whether it is alive after this many slow ticks. That finds a leader
    /// which has stopped on a node that still runs, if no request has found it before.</summary>
    public const int SleepingTicksMax = 12;

    private static readonly TimeSpan SleepingInterval = TimeSpan.FromSeconds(10);

    private readonly ITimerScheduler _timers;
    private readonly TimeSpan _interval;
    private readonly IActorRef _replica;

    // Null while the group sleeps.
    private BackupTicks? _backup;

    public ReplicaTicks(ITimerScheduler timers, TimeSpan interval, IActorRef replica)
    {
        (_timers, _interval, _replica) = (timers, interval, replica);
        Follow(isResting: false);
    }

    /// <summary>To be called after each input.</summary>
    public void Follow(bool isResting)
    {
        if (!isResting && _backup is null)
        {
            _timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, _interval);
            _backup = new BackupTicks(_interval, () => _replica.Tell(Tick.Backup, ActorRefs.NoSender));
        }
        else if (isResting && _backup is not null)
        {
            // Groups that fell asleep together should not all tick together.
            var first = SleepingInterval * (0.5 + Random.Shared.NextDouble());
            _timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, first, SleepingInterval);
            Stop();
        }
    }

    public void Heard(Tick tick)
    {
        if (tick == Tick.Instance)
        {
            _backup?.TimerHasTicked();
        }
    }

    public void Stop()
    {
        _backup?.Stop();
        _backup = null;
    }

    internal sealed class Tick : IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
        public static readonly Tick Backup = new();
    }
}
