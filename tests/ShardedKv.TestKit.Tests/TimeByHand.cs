namespace ShardedKv.TestKit.Tests;

/// <summary>A clock that only the test moves.</summary>
internal sealed class TimeByHand : TimeProvider
{
    private long _passed;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _passed);

    public void Add(TimeSpan time) => Interlocked.Add(ref _passed, time.Ticks);
}
