using ShardedKv.Core.Objects;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Decides when a node cleans up the parts of deleted large values, and how urgently.</summary>
/// <param name="start">The time at which the node started.</param>
internal sealed class CleaningSchedule(MonotonicTime start)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Cleaning stays urgent for this long after writes resume, so that the remaining parts are deleted before the
    /// disks fill again.
    /// </summary>
    public static readonly TimeSpan StaysUrgent = TimeSpan.FromSeconds(30);

    /// <summary>The time that an operator has to add disk space before unfinished uploads are discarded.</summary>
    public static readonly TimeSpan LastResortAfter = TimeSpan.FromMinutes(10);

    private MonotonicTime lastRound = start;
    private MonotonicTime? refusedSince;
    private MonotonicTime? lastRefused;

    /// <summary>Call about once a second.</summary>
    /// <param name="refusesWrites">True if writes are being refused because disks are full.</param>
    /// <returns>The urgency of the round to run now, or null if none is due.</returns>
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
