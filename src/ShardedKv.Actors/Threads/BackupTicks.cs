using System.Diagnostics;

namespace ShardedKv.Actors.Threads;

/// <summary>Ticks from the <see cref="ReserveThread"/>: for as long as an actor's timer is late, or in its place while
/// the actor is idle.</summary>
internal sealed class BackupTicks
{
    private readonly long _interval;
    private readonly Action _tick;
    private long _timerAt = Now;
    private long _backupAt;
    private volatile Beat? _beat;

    /// <param name="tick">Must not wait.</param>
    public BackupTicks(TimeSpan interval, Action tick)
    {
        (_interval, _tick) = ((long)interval.TotalMilliseconds, tick);
        ReserveThread.Add(this);
    }

    /// <summary>In milliseconds. <see cref="Environment.TickCount64"/> is too coarse to wake for a deadline.</summary>
    public static long Now => (long)Stopwatch.GetElapsedTime(0).TotalMilliseconds;

    public void TimerHasTicked()
    {
        Volatile.Write(ref _timerAt, Now);
        _beat = null;
    }

    /// <summary>Until the timer ticks again, calls <paramref name="tick"/> at each multiple of the period. So one
    /// wake-up of one thread serves all idle actors of the process, and their heartbeats share a packet.</summary>
    /// <returns>False if the timer has to go on, because its next tick is as soon.</returns>
    public bool TryBeat(TimeSpan period, Action tick)
    {
        var (now, beat) = (Now, new Beat((long)period.TotalMilliseconds, tick));
        beat.DueAt = beat.After(now);
        if (beat.DueAt - now <= _interval || !ReserveThread.IsRunning)
        {
            return false;
        }

        _beat = beat;
        ReserveThread.LookBy(beat.DueAt);
        return true;
    }

    /// <summary>When this actor needs the next look, at the latest.</summary>
    /// <param name="pauseMin">The time between two looks for a late timer.</param>
    public long NextLook(long now, long pauseMin) => _beat?.DueAt ?? now + Math.Max(_interval, pauseMin);

    /// <returns>Whether it has ticked.</returns>
    public bool BeatIfDue(long now)
    {
        if (_beat is not { } beat || now < beat.DueAt)
        {
            return false;
        }

        beat.DueAt = beat.After(now);
        beat.Tick();
        return true;
    }

    public void TickIfLate(long now)
    {
        if (_beat is null && now - Volatile.Read(ref _timerAt) > 3 * _interval && now - _backupAt >= _interval)
        {
            _backupAt = now;
            _tick();
        }
    }

    public void Stop() => ReserveThread.Remove(this);

    private sealed record Beat(long Period, Action Tick)
    {
        public long DueAt { get; set; }

        public long After(long now) => now - (now % Period) + Period;
    }
}
