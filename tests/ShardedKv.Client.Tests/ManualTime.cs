namespace ShardedKv.Client.Tests;

/// <summary>A clock that only the test moves.</summary>
internal sealed class ManualTime : TimeProvider
{
    private long _passed;

    /// <summary>How far the time of day is ahead of the time that has passed.</summary>
    public TimeSpan Skew { get; set; }

    /// <summary>Whether timers never fire. Otherwise they run in real time.</summary>
    public bool StopsTimers { get; init; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _passed);

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(GetTimestamp()) + Skew;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, StopsTimers ? Timeout.InfiniteTimeSpan : dueTime, period);

    public void Add(TimeSpan time) => Interlocked.Add(ref _passed, time.Ticks);
}
