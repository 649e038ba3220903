using System.Globalization;
using System.Text.RegularExpressions;

namespace ShardedKv.Backups;

/// <summary>Finds the restore point that the user means.</summary>
internal static partial class PointChoice
{
    /// <param name="points">The oldest first, and at least one.</param>
    /// <param name="at">An id or a time; null for the newest point.</param>
    /// <param name="cluster">The beginning of a cluster's id; null for any.</param>
    /// <exception cref="BackupException">No point fits, or points of several clusters do.</exception>
    public static PointName Of(IReadOnlyList<PointName> points, string? at, string? cluster)
    {
        points = OfCluster(points, cluster);
        if (at is not null && PointId.Parse(at) is { } id)
        {
            return points.FirstOrDefault(point => point.Id == id) ?? throw new BackupException(
                BackupFailure.Refused, $"there is no restore point {id}. `skv backups` lists those that exist.");
        }

        var time = at is null ? DateTimeOffset.MaxValue : TimeOf(at);
        var clusters = points.Where(point => point.Id.Time <= time).GroupBy(point => point.Cluster).ToList();
        return clusters switch
        {
            [var only] => only.Last(),
            [] => throw new BackupException(
                BackupFailure.Refused,
                $"there is no restore point as old as {Text(time)}. The oldest is of {Text(points[0].Id.Time)}."),

            // The newest point may be of the empty cluster that was started for this very restore.
            _ => throw new BackupException(
                BackupFailure.Invalid,
                $"the target has restore points of {clusters.Count} clusters: "
                + string.Join(", ", clusters.Select(one => $"{one.Key} (until {Text(one.Last().Id.Time)})"))
                + ". Choose one with --of-cluster, or give a point's id with --at."),
        };
    }

    /// <exception cref="BackupException">No point is of that cluster.</exception>
    public static IReadOnlyList<PointName> OfCluster(IReadOnlyList<PointName> points, string? cluster) => points
        .Where(point => point.Cluster.ToString("n").StartsWith(
            cluster?.Replace("-", "", StringComparison.Ordinal) ?? "", StringComparison.OrdinalIgnoreCase))
        .ToList() is [_, ..] some
            ? some
            : throw new BackupException(BackupFailure.Refused, $"there is no restore point of the cluster {cluster}.");

    public static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>A time without a fraction includes its second, so that a listed time finds its own point.</summary>
    private static DateTimeOffset TimeOf(string text)
    {
        var match = IsoTime().Match(text.Trim());
        if (!match.Success || !DateTimeOffset.TryParse(
            match.Groups["time"].Value + match.Groups["offset"].Value,
            CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
        {
            throw new BackupException(
                BackupFailure.Invalid,
                $"--at '{text}' is neither the id of a restore point nor a time like 2027-01-31T14:05 (in UTC) "
                + "or 2027-01-31T15:05:30+01:00.");
        }

        return !match.Groups["fraction"].Success && time.Year < 9999 ? time.AddMilliseconds(999) : time;
    }

    [GeneratedRegex(
        @"^(?<time>\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(?<fraction>\.\d+)?)?)"
        + @" ?(Z|UTC|(?<offset>[+-]\d\d:?\d\d))?$",
        RegexOptions.IgnoreCase)]
    private static partial Regex IsoTime();
}
