using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Decides when a leader proposes <see cref="TrimChanges"/>.</summary>
internal sealed class ChangeTrimming
{
    /// <summary>Changes are kept for at least this long, so watchers that are connected miss nothing.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    private MonotonicTime? since;

    /// <summary>Returns whether to propose a trim now. Call it on each tick.</summary>
    /// <param name="refusesWrites">Whether this replica leads a data group and refuses writes for lack of disk
    /// space.</param>
    public bool IsDue(bool refusesWrites, MonotonicTime now)
    {
        since = refusesWrites ? since ?? now : null;
        var isDue = now.Milliseconds - since?.Milliseconds >= Interval.TotalMilliseconds;
        since = isDue ? now : since;
        return isDue;
    }
}
