using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>A token bucket of bytes that holds at most one second's worth. The size of an answer is unknown when its
/// request is sent, so an answer may overdraw the bucket. The next request then waits until it has refilled.</summary>
internal sealed class RateLimit(long bytesPerSecond)
{
    private double bytes = bytesPerSecond;
    private MonotonicTime? last;

    public void Tick(MonotonicTime now)
    {
        var passed = last is { } before ? Math.Max(0, now.Milliseconds - before.Milliseconds) : 0;
        bytes = Math.Min(bytesPerSecond, bytes + (passed * (bytesPerSecond / 1000.0)));
        last = now;
    }

    public bool Allows => bytes > 0;

    public void Take(long taken) => bytes -= taken;
}
