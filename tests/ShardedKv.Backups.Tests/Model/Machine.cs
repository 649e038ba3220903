using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>The wall clock of a machine.</summary>
internal sealed record WallClock(TimeSpan Error = default, bool StandsStill = false)
{
    private static readonly DateTimeOffset Began = new(2027, 1, 31, 0, 0, 0, TimeSpan.Zero);

    /// <summary>A clock that stands still creeps, because the model knows even deleted points by their ids.</summary>
    public DateTimeOffset At(TimeSpan now) =>
        Began + Error + (StandsStill ? TimeSpan.FromMilliseconds(now.TotalHours) : now);
}

/// <summary>One process, with its clocks and timers.</summary>
internal sealed class Machine(Interleaving activities, List<Machine.Renewal> renewals) : TimeProvider
{
    public WallClock Wall { get; set; } = new();

    /// <summary>The code of a process that has crashed runs to its end, but has no effect.</summary>
    public bool HasCrashed { get; set; }

    public bool IsNode { get; init; }

    public bool MayWrite { get; init; } = true;

    /// <summary>Whether the target has refused one of its holds, or a renewal.</summary>
    public bool HasMissedHold { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Wall.At(activities.Now);

    public override long GetTimestamp() => activities.Now.Ticks;

    /// <summary>The callback would start a thread that no seed controls, so the model renews the hold itself.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        renewals.Add(new Renewal((PointHold)state!, period, renewals) { DueAt = activities.Now + dueTime });
        return renewals[^1];
    }

    internal sealed class Renewal(PointHold hold, TimeSpan interval, List<Renewal> all) : ITimer
    {
        public TimeSpan DueAt { get; set; }

        public void Run()
        {
            DueAt += interval;
            hold.Renew();
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => all.Remove(this);

        public ValueTask DisposeAsync() => throw new NotSupportedException();
    }
}
