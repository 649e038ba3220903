using ShardedKv.Raft;

namespace ShardedKv.Actors.Metrics;

/// <summary>How long a write to a node's journal takes. All groups write to it, so the newest report of any group
/// counts. Thread-safe.</summary>
internal sealed class LogLatency
{
    private Report? _newest;

    /// <param name="at">When that was learned, by the node's monotonic clock.</param>
    public void Note(TimeSpan writeTime, MonotonicTime at)
    {
        while (Volatile.Read(ref _newest) is var seen && (seen is null || seen.At < at))
        {
            Interlocked.CompareExchange(ref _newest, new Report(writeTime, at), seen);
        }
    }

    /// <returns>Null if no group has written since that time.</returns>
    public TimeSpan? WriteTimeSince(MonotonicTime time) =>
        Volatile.Read(ref _newest) is { } newest && newest.At >= time ? newest.WriteTime : null;

    private sealed record Report(TimeSpan WriteTime, MonotonicTime At);
}
