namespace ShardedKv.Actors.Threads;

/// <summary>Ticks from the <see cref="ReserveThread"/>, for as long as an actor's timer is late.</summary>
internal sealed class BackupTicks
{
    private readonly long _interval;
    private readonly Action _tick;
    private long _timerAt = Environment.TickCount64;
    private long _backupAt;

    /// <param name="tick">Must not wait.</param>
    public BackupTicks(TimeSpan interval, Action tick)
    {
        (_interval, _tick) = ((long)interval.TotalMilliseconds, tick);
        ReserveThread.Add(this);
    }

    /// <param name="pause">By so much the timer's next tick is meant to be late.</param>
    public void TimerHasTicked(TimeSpan pause = default) =>
        Volatile.Write(ref _timerAt, Environment.TickCount64 + (long)pause.TotalMilliseconds);

    public void TickIfLate(long now)
    {
        if (now - Volatile.Read(ref _timerAt) > 3 * _interval && now - _backupAt >= _interval)
        {
            _backupAt = now;
            _tick();
        }
    }

    public void Stop() => ReserveThread.Remove(this);
}
