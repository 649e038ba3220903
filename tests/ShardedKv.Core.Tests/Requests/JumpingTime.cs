namespace ShardedKv.Core.Tests.Requests;

/// <summary>Goes to the end of each timer at once.</summary>
internal sealed class JumpingTime : TimeProvider
{
    private long _ticks;

    public int Seconds => (int)Math.Round(TimeSpan.FromTicks(GetTimestamp()).TotalSeconds);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public void Pass(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Pass(dueTime);
        return base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
