using System.Diagnostics;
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
    private readonly BackupTicks _backup;

    /// <param name="backupTick">Tells the actor another message than <paramref name="tick"/>, while its timer is late.
    /// </param>
    public TickTimer(ITimerScheduler timers, TimeSpan interval, object tick, Action backupTick)
    {
        (_timers, _interval, _tick, _backup) = (timers, interval, tick, new(interval, backupTick));
        _timers.StartPeriodicTimer(Key, _tick, _interval);
    }

    public bool IsPaused { get; private set; }

    /// <summary>Call for each tick of the timer.</summary>
    /// <param name="beat">Pauses until the next multiple of this time, so that one wake-up of the process serves all
    /// of its idle actors. Null goes on at the interval.</param>
    public void Ticked(TimeSpan? beat)
    {
        var pause = beat is { Ticks: var ticks }
            ? TimeSpan.FromTicks(ticks - (Stopwatch.GetElapsedTime(0).Ticks % ticks))
            : TimeSpan.Zero;
        IsPaused = pause > _interval;
        _backup.TimerHasTicked(IsPaused ? pause - _interval : TimeSpan.Zero);
        if (IsPaused)
        {
            _timers.StartPeriodicTimer(Key, _tick, pause, _interval);
        }
    }

    /// <summary>Ends a pause early.</summary>
    public void Resume()
    {
        if (IsPaused)
        {
            Ticked(beat: null);
            _timers.StartPeriodicTimer(Key, _tick, _interval);
        }
    }

    public void Stop()
    {
        _backup.Stop();
        _timers.Cancel(Key);
    }
}
