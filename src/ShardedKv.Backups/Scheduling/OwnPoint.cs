using System.Collections.Immutable;
using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Scheduling;

/// <summary>A point that the cluster was about to publish, or that it has found and accounted for.</summary>
/// <param name="Number">Orders the entries, so that the oldest are forgotten.</param>
internal sealed record OwnPoint(long Number, string Id, TimeSpan Clock)
{
    private const int CountMax = 64;

    public static ImmutableArray<OwnPoint> Union(IEnumerable<OwnPoint> one, IEnumerable<OwnPoint> other) =>
    [
        .. one.Concat(other).OrderBy(point => point.Number).ThenBy(point => point.Id, StringComparer.Ordinal)
            .DistinctBy(point => point.Id).TakeLast(CountMax),
    ];

    public static ImmutableArray<OwnPoint> With(ImmutableArray<OwnPoint> own, PointName point) =>
        Union(own, [new((own.LastOrDefault()?.Number ?? 0) + 1, $"{point.Id}", point.Clock ?? TimeSpan.Zero)]);

    /// <summary>The points that follow the last own one. All of them, if the cluster remembers none.</summary>
    /// <param name="listed">The oldest first.</param>
    public static List<PointName> Strangers(ImmutableArray<OwnPoint> own, List<PointName> listed)
    {
        var ids = own.Select(point => PointId.Parse(point.Id)).ToHashSet();
        var last = listed.FindLastIndex(point => ids.Contains(point.Id));
        if (last >= 0 || own.IsEmpty)
        {
            return listed[(last + 1)..];
        }

        // The remembered points have expired or were deleted, and those that are older may well be own ones.
        var (clock, time) = (own.Min(point => point.Clock), ids.Min(id => id?.Time));
        return listed.FindAll(point => point.Clock > clock && point.Id.Time > time);
    }
}
