using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>What a journal's writes took of late: the middle one of the last three, so that one that stood still with its process says nothing of the disk.</summary>
/// <param name="hangs">One write that is out for this long says it alone.</param>
internal sealed class WriteTimes(TimeSpan hangs)
{
    private readonly TimeSpan[] last = new TimeSpan[3];
    private int next;

    /// <summary>When it was last learned.</summary>
    public MonotonicTime At { get; private set; }

    public TimeSpan Time { get; private set; }

    public void Took(MonotonicTime begun, MonotonicTime now)
    {
        last[next] = Between(begun, now);
        next = (next + 1) % last.Length;
        (At, Time) = (now, Middle());
    }

    /// <param name="oldest">When the oldest write that is out was begun.</param>
    public void IsOut(MonotonicTime oldest, MonotonicTime now)
    {
        if (Between(oldest, now) is var time && time >= hangs && time > Time)
        {
            (At, Time) = (now, time);
        }
    }

    private TimeSpan Middle() => Max(Min(last[0], last[1]), Min(Max(last[0], last[1]), last[2]));

    private static TimeSpan Between(MonotonicTime begun, MonotonicTime now) => TimeSpan.FromMilliseconds(now.Milliseconds - begun.Milliseconds);

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
