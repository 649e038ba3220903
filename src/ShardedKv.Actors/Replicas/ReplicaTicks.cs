using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>Sends a replica its ticks: at the Raft interval while it is awake, more slowly on a crowded node
/// (<see cref="TickStretch"/>), and seldom while its group sleeps.</summary>
internal sealed class ReplicaTicks
{
    private static readonly TimeSpan SleepingInterval = TimeSpan.FromSeconds(10);

    /// <summary>Slow ticks fall on multiples of this time. Waking a thread for each of them would cost more than the
    /// tick itself.</summary>
    private static readonly TimeSpan SleepingBeat = TimeSpan.FromSeconds(1);

    private readonly ITimerScheduler _timers;
    private readonly ReplicaSpec _spec;
    private readonly IActorRef _replica;
    private int _stretch;

    // Null while the group sleeps.
    private BackupTicks? _backup;

    public ReplicaTicks(ITimerScheduler timers, ReplicaSpec spec, IActorRef replica)
    {
        (_timers, _spec, _replica) = (timers, spec, replica);
        SetResting(isResting: false);
    }

    private int Stretch => TickStretch.Of(_spec.Awake.Count, Environment.ProcessorCount, _spec.Settings.Raft);

    /// <summary>Switches between normal and slow ticks. Call after each input.</summary>
    public void SetResting(bool isResting)
    {
        if (!isResting && _backup is null)
        {
            _spec.Awake.Add();
            Start();
        }
        else if (isResting && _backup is not null)
        {
            // Groups that fell asleep together should not all tick together.
            SleepFor(SleepingInterval * (0.5 + Random.Shared.NextDouble()));
            Stop();
        }
    }

    public void HandleTick(Tick tick)
    {
        if (tick == Tick.Instance)
        {
            _backup?.TimerHasTicked();
        }

        // Restart the timer only on a tick. A timer that was restarted with each input might never fire.
        if (_backup is null)
        {
            SleepFor(SleepingInterval);
        }
        else if (_stretch != Stretch)
        {
            _backup.Stop();
            Start();
        }
    }

    public void Stop()
    {
        if (_backup is not null)
        {
            _spec.Awake.Remove();
            _backup.Stop();
            _backup = null;
        }
    }

    /// <summary>Schedules the next tick for about this time from now, rounded to a multiple of
    /// <see cref="SleepingBeat"/>.</summary>
    private void SleepFor(TimeSpan time)
    {
        var now = Stopwatch.GetElapsedTime(0);
        var due = SleepingBeat * Math.Round((now + time) / SleepingBeat);
        _timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, due - now, SleepingInterval);
    }

    private void Start()
    {
        _stretch = Stretch;
        var interval = _spec.Settings.TickInterval * _stretch;
        _timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, interval);
        _backup = new BackupTicks(interval, () => _replica.Tell(Tick.Backup, ActorRefs.NoSender));
    }

    internal sealed class Tick : IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
        public static readonly Tick Backup = new();
    }
}
