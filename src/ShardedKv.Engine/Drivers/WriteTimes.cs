using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Estimates a journal's write latency as the median of the last three writes, so that one write during a
/// pause of the process does not make the disk seem slow.</summary>
/// <param name="hangs">A write that has been in flight for this long raises the estimate by itself.</param>
internal sealed class WriteTimes(TimeSpan hangs)
{
    private readonly TimeSpan[] last = new TimeSpan[3];
    private int next;

    /// <summary>When <see cref="Time"/> was last updated.</summary>
    public MonotonicTime MeasuredAt { get; private set; }

    public TimeSpan Time { get; private set; }

    public void RecordCompleted(MonotonicTime begun, MonotonicTime now)
    {
        last[next] = Between(begun, now);
        next = (next + 1) % last.Length;
        (MeasuredAt, Time) = (now, Median());
    }

    /// <summary>Raises the estimate if the oldest write in flight seems to hang.</summary>
    /// <param name="oldest">When that write began.</param>
    public void RecordInFlight(MonotonicTime oldest, MonotonicTime now)
    {
        if (Between(oldest, now) is var time && time >= hangs && time > Time)
        {
            (MeasuredAt, Time) = (now, time);
        }
    }

    private TimeSpan Median() => Max(Min(last[0], last[1]), Min(Max(last[0], last[1]), last[2]));

    private static TimeSpan Between(MonotonicTime begun, MonotonicTime now) =>
        TimeSpan.FromMilliseconds(now.Milliseconds - begun.Milliseconds);

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
