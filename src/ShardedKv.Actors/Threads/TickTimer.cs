using Akka.Actor;

namespace ShardedKv.Actors.Threads;

/// <summary>An actor's ticks. They come at its interval, even while the thread pool is backed up, unless the actor
/// pauses them because it has nothing to wait for.</summary>
internal sealed class TickTimer
{
    private const string Key = "tick";

    private readonly ITimerScheduler _timers;
    private readonly TimeSpan _interval;
    private readonly object _tick;
    private readonly Action _sendTick;
    private readonly BackupTicks _backup;

    /// <param name="backupTick">The actor gets it in place of <paramref name="tick"/>, while its timer is late.</param>
    public TickTimer(IActorRef actor, ITimerScheduler timers, TimeSpan interval, object tick, object backupTick)
    {
        (_timers, _interval, _tick) = (timers, interval, tick);
        _sendTick = () => actor.Tell(tick, ActorRefs.NoSender);
        _backup = new(interval, () => actor.Tell(backupTick, ActorRefs.NoSender));
        _timers.StartPeriodicTimer(Key, _tick, _interval);
    }

    public bool IsPaused { get; private set; }

    /// <summary>Call for each tick that is no backup.</summary>
    /// <param name="beat">Pauses until the next multiple of this time. Null goes on at the interval.</param>
    public void Ticked(TimeSpan? beat)
    {
        var wasPaused = IsPaused;
        IsPaused = beat is { } period && _backup.TryBeat(period, _sendTick);
        if (!IsPaused)
        {
            _backup.TimerHasTicked();
        }

        if (IsPaused && !wasPaused)
        {
            _timers.Cancel(Key);
        }
        else if (wasPaused && !IsPaused)
        {
            _timers.StartPeriodicTimer(Key, _tick, _interval);
        }
    }

    /// <summary>Ends a pause early.</summary>
    public void Resume()
    {
        if (IsPaused)
        {
            Ticked(beat: null);
        }
    }

    public void Stop()
    {
        _backup.Stop();
        _timers.Cancel(Key);
    }
}
