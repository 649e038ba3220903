using ShardedKv.Core.Objects;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>When a node has the parts of deleted large values cleaned up, and at which pace.</summary>
/// <param name="start">The node's start.</param>
internal sealed class CleaningSchedule(MonotonicTime start)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    /// <summary>After writes have resumed, so that the rest of what was deleted goes before the disks fill again.
    /// </summary>
    public static readonly TimeSpan StaysUrgent = TimeSpan.FromSeconds(30);

    /// <summary>So long an operator has to add room before unfinished uploads are given up.</summary>
    public static readonly TimeSpan LastResortAfter = TimeSpan.FromMinutes(10);

    private MonotonicTime lastRound = start;
    private MonotonicTime? refusedSince;
    private MonotonicTime? lastRefused;

    /// <summary>To be asked about once a second.</summary>
    /// <param name="refusesWrites">Writes are refused for lack of room.</param>
    /// <returns>The pace of a round that is to run now; null: none is due.</returns>
    public CleaningPace? Next(bool refusesWrites, MonotonicTime now)
    {
        refusedSince = refusesWrites ? refusedSince ?? now : null;
        lastRefused = refusesWrites ? now : lastRefused;
        CleaningPace? pace = Since(refusedSince) >= LastResortAfter ? CleaningPace.LastResort
            : Since(lastRefused) < StaysUrgent ? CleaningPace.Urgent
            : Since(lastRound) >= Interval ? CleaningPace.Normal
            : null;
        lastRound = pace is null ? lastRound : now;
        return pace;

        TimeSpan? Since(MonotonicTime? time) =>
            time is { } then ? TimeSpan.FromMilliseconds(now.Milliseconds - then.Milliseconds) : null;
    }
}
