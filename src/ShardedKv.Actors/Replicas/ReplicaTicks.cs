using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Threads;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>Sends a replica its ticks: at the Raft interval while it is awake, more slowly on a crowded node
/// (<see cref="TickStretch"/>), once for each heartbeat while it has little to do (<see cref="QuietTicks"/>), and
/// seldom while its group sleeps.</summary>
internal sealed class ReplicaTicks
{
    private static readonly TimeSpan SleepingInterval = TimeSpan.FromSeconds(10);

    /// <summary>Slow ticks fall on multiples of this time. Waking a thread for each of them would cost more than the
    /// tick itself.</summary>
    private static readonly TimeSpan SleepingBeat = TimeSpan.FromSeconds(1);

    private readonly ITimerScheduler _timers;
    private readonly ReplicaSpec _spec;
    private readonly IActorRef _replica;
    private readonly QuietTicks _quiet;
    private int _stretch;

    // Null while the group sleeps.
    private TickTimer? _awake;

    public ReplicaTicks(ITimerScheduler timers, ReplicaSpec spec, IActorRef replica)
    {
        (_timers, _spec, _replica) = (timers, spec, replica);
        _quiet = new(spec.Settings.TickInterval, spec.Settings.Raft);
        _spec.Awake.Add();
        Start();
    }

    public bool IsPaused => _awake?.IsPaused == true;

    private int Stretch => TickStretch.Of(_spec.Awake.Count, Environment.ProcessorCount, _spec.Settings.Raft);

    /// <inheritdoc cref="QuietTicks.Heard"/>
    public void Heard() => _quiet.Heard(_spec.Clock.Now);

    /// <summary>Switches between normal and slow ticks. Call after each input.</summary>
    public void Follow(GroupReplica<Caller> replica)
    {
        var isResting = replica.IsResting;
        if (!isResting && _awake is null)
        {
            _spec.Awake.Add();
            Start();
        }
        else if (isResting && _awake is not null)
        {
            // Groups that fell asleep together should not all tick together.
            SleepFor(SleepingInterval * (0.5 + Random.Shared.NextDouble()));
            Stop();
        }
        else if (_awake is { IsPaused: true })
        {
            _quiet.Check(replica.Status, replica.NeedsEveryTick(_quiet.Pause));
            if (!_quiet.IsPaused)
            {
                _awake.Resume();
            }
        }
    }

    /// <returns>How many of Raft's ticks are due.</returns>
    public int HandleTick(Tick tick, GroupReplica<Caller> replica)
    {
        var isBusy = tick == Tick.Backup || _awake is null || _stretch > 1 || replica.NeedsEveryTick(_quiet.Pause);
        var count = _quiet.Tick(replica.Status, isBusy, _spec.Clock.Now);

        // Restart the timer only on a tick. A timer that was restarted with each input might never fire.
        if (_awake is null)
        {
            SleepFor(SleepingInterval);
        }
        else if (_stretch != Stretch)
        {
            _awake.Stop();
            Start();
        }
        else if (tick == Tick.Instance)
        {
            _awake.Ticked(_quiet.IsPaused ? _quiet.Pause : null);
        }

        return count;
    }

    public void Stop()
    {
        if (_awake is not null)
        {
            _spec.Awake.Remove();
            _awake.Stop();
            _awake = null;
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
        _timers.Cancel(nameof(Tick));
        _awake = new TickTimer(_replica, _timers, _spec.Settings.TickInterval * _stretch, Tick.Instance, Tick.Backup);
    }

    internal sealed class Tick : IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
        public static readonly Tick Backup = new();
    }
}
