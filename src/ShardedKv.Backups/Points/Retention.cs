using System.Collections.Immutable;

namespace ShardedKv.Backups;

/// <summary>Which of a cluster's restore points are deleted, and which layers must stay.</summary>
/// <param name="Expired">The points to delete.</param>
/// <param name="Roots">The points that stay although their parent does not. Any other point that stays uses only its
/// own layers and those of its parent, so these name every older layer that is still needed.</param>
/// <param name="Oldest">The time of the oldest point that stays.</param>
internal sealed record Retention(
    ImmutableArray<PointName> Expired, ImmutableArray<PointName> Roots, DateTimeOffset Oldest)
{
    /// <summary>Keeps the points since a time, and the last one before it. So the cluster can be restored as of any
    /// time since then, and its newest point is never deleted.</summary>
    /// <param name="points">At least one.</param>
    public static Retention Of(IReadOnlyCollection<PointName> points, DateTimeOffset since)
    {
        var times = points.Select(point => point.Id.Time).ToList();
        var oldest = times.Where(time => time <= since).DefaultIfEmpty(times.Min()).Max();
        var kept = points.Where(point => point.Id.Time >= oldest).ToList();
        var keptIds = kept.Select(point => point.Id).ToHashSet();
        return new Retention(
            [.. points.Where(point => point.Id.Time < oldest)],
            [.. kept.Where(point => point.Parent is not { } parent || !keptIds.Contains(parent))],
            oldest);
    }
}
