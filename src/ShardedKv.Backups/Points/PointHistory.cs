namespace ShardedKv.Backups.Points;

/// <summary>Puts the restore points of one cluster in order, and decides which of them have expired.</summary>
internal static class PointHistory
{
    /// <summary>Labels that are this much further apart than the cluster has measured may come from a wrong clock.
    /// </summary>
    private static readonly TimeSpan JumpMin = TimeSpan.FromMinutes(1);

    /// <returns>The oldest first.</returns>
    public static List<PointName> Order(IReadOnlyCollection<PointName> points) =>
    [
        .. ByParents([.. points.Where(point => point.Clock is null)]),
        .. points.Where(point => point.Clock is not null)
            .OrderBy(point => point.Clock).ThenBy(point => point.Id.Salt).ThenBy(point => point.Id.Time),
    ];

    /// <summary>Keeps the points since a time, and the last one before it. So the cluster can be restored as of any
    /// time since then, and its newest point is never deleted.</summary>
    /// <param name="points">The oldest first.</param>
    /// <param name="since">By the cluster's own clock, which is 0 at the last point of an earlier version.</param>
    /// <param name="interval">The most that the time between two points of an earlier version counts for, because it
    /// is known only from wall clocks.</param>
    public static List<PointName> Expired(List<PointName> points, TimeSpan since, TimeSpan interval)
    {
        var (clock, child) = (TimeSpan.Zero, default(PointName));
        for (var place = points.Count - 1; place > 0; place--)
        {
            // A second leader's point that nothing builds on can be younger than its place and its clock say.
            if (child?.Clock is not null && !child.IsChildOf(points[place]) && points.Take(place).Any(child.IsChildOf))
            {
                continue;
            }

            child = points[place];
            if (points[place].Clock is { } measured)
            {
                clock = measured;
            }
            else if (place == points.Count - 1 || points[place + 1].Clock is not null)
            {
                clock = TimeSpan.Zero;
            }
            else
            {
                var gap = points[place + 1].Id.Time - points[place].Id.Time;
                clock -= TimeSpan.FromTicks(Math.Clamp(gap.Ticks, 0, interval.Ticks));
            }

            if (clock <= since)
            {
                return points[..place];
            }
        }

        return [];
    }

    /// <summary>The points that have not expired by their own retention, although they have by a shorter one.</summary>
    /// <remarks>A point's retention counts from the next point, so that one stays too. Otherwise the count would begin
    /// anew whenever a later point expires.</remarks>
    /// <param name="expired">How many points have expired by the shorter retention.</param>
    /// <param name="now">By the cluster's own clock.</param>
    public static HashSet<PointName> KeptLonger(
        List<PointName> points, int expired, Func<PointName, TimeSpan> retentionOf, TimeSpan now, TimeSpan interval) =>
    [
        .. from point in points.Take(expired).Index()
           group point.Index by retentionOf(point.Item) into places
           let first = Expired(points, now - places.Key, interval).Count
           from place in places
           where place >= first
           from kept in new[] { points[place], points[place + 1] }
           select kept,
    ];

    /// <summary>Finds the last point until a time, although some points may have been labelled by a wrong clock.
    /// </summary>
    /// <remarks>A clock that is far off leaves labels that are far from the time. One that was set back a little
    /// passes the time twice, and then the first pass counts, because it cannot have later writes.</remarks>
    /// <param name="points">The oldest first.</param>
    /// <returns>Null if there is none.</returns>
    public static PointName? Until(IEnumerable<PointName> points, DateTimeOffset time) =>
        points.Zip(points.Skip(1))
            .FirstOrDefault(pair => pair.First.Id.Time <= time && time < pair.Second.Id.Time
                && pair.Second.Id.Time - pair.First.Id.Time <= pair.Second.Clock - pair.First.Clock + JumpMin).First
        ?? points.Where(point => point.Id.Time <= time).MaxBy(point => point.Id.Time);

    /// <summary>The points of earlier versions follow their parents. Chains that are not connected go by the time of
    /// their last points.</summary>
    private static IEnumerable<PointName> ByParents(List<PointName> points)
    {
        var ids = points.Select(point => point.Id).ToHashSet();
        var children = points.ToLookup(point => point.After is { } id && ids.Contains(id) ? id : (PointId?)null);
        var chains = new List<List<PointName>>();
        foreach (var root in children[null])
        {
            chains.Add([]);
            for (List<PointName> generation = [root]; generation.Count > 0;)
            {
                chains[^1].AddRange(generation);
                generation = [.. generation.Where(point => ids.Remove(point.Id))
                    .SelectMany(point => children[point.Id]).OrderBy(point => point.Id.Time)];
            }
        }

        return chains.OrderBy(chain => chain[^1].Id.Time).SelectMany(chain => chain);
    }
}
