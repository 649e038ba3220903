using System.Globalization;
using System.Text.RegularExpressions;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Backups.Points;

/// <summary>Finds the restore point that the user means.</summary>
/// <param name="points">Cluster by cluster, the oldest of each first, and at least one.</param>
/// <param name="ancestorsOf">Reads which clusters the cluster of a point was restored from.</param>
internal sealed partial class PointChoice(
    IReadOnlyList<PointName> points, Func<PointName, IEnumerable<Ancestor>> ancestorsOf, OptionNames names)
{
    private readonly Dictionary<Guid, List<Ancestor>> _ancestors = [];
    private readonly ILookup<Guid, PointName> _clusters = points.ToLookup(point => point.Cluster);

    /// <summary>Says if a point needs another key, which also hides where its cluster was restored from.</summary>
    public Func<PointName, BackupKeyException?> KeyFaultOf { get; init; } = _ => null;

    /// <summary>Reads the stamp of a cluster's sign of life.</summary>
    public Func<Guid, string> StampOf { get; init; } = _ => LifeSign.StampOf(null);

    /// <param name="at">An id or a time; null for the newest point.</param>
    /// <param name="cluster">The beginning of a cluster's id; null for any.</param>
    /// <param name="withDescendants">Also allows the clusters that were restored from that one.</param>
    /// <exception cref="BackupException">No point fits, or points of unrelated clusters do.</exception>
    public PointName Of(string? at, string? cluster, bool withDescendants = false)
    {
        var named = OfCluster(points, cluster);
        if (at is not null && PointId.Parse(at) is { } id)
        {
            return named.FirstOrDefault(point => point.Id == id) ?? throw new BackupException(
                BackupFailure.Refused, $"there is no restore point {id}. {names.List} lists those that exist.");
        }

        var time = at is null ? DateTimeOffset.MaxValue : TimeOf(at);
        var own = named.Select(point => point.Cluster);
        var clusters = withDescendants ? WithDescendants(own) : own.Distinct();
        var fitting = clusters.Select(one => at is null ? NewestOf(one) : PointHistory.Until(_clusters[one], time))
            .OfType<PointName>().ToList();
        var current = fitting.FindAll(one => !fitting.Any(other => other != one && HasReplaced(other.Cluster, one)));
        return (current.Count > 0 ? current : fitting) switch
        {
            [var only] => only,
            [] => throw new BackupException(
                BackupFailure.Refused,
                $"there is no restore point as old as {Text(time)}. The oldest is of {Text(named[0].Id.Time)}."),

            // The newest point may be of the empty cluster that was started for this very restore.
            var several => throw Ambiguous(several),
        };
    }

    /// <summary>These clusters, and all that were restored from them, directly or through others.</summary>
    public HashSet<Guid> WithDescendants(IEnumerable<Guid> ancestors)
    {
        var clusters = ancestors.ToHashSet();
        while (_clusters.FirstOrDefault(other => !clusters.Contains(other.Key)
            && clusters.Any(cluster => IsCopy(other.Key, cluster))) is { } descendant)
        {
            clusters.Add(descendant.Key);
        }

        return clusters;
    }

    /// <summary>Whether a cluster has taken a point or left a sign of life since another was restored from it.
    /// </summary>
    public static bool HasGoneOn(Ancestor ancestor, PointName newest, Func<Guid, string> stampOf) =>
        PointName.Parse(ancestor.Newest) is not { } then
        || !(newest.Id == then.Id || (newest.Clock is null && then.Clock is not null) || newest.Clock < then.Clock)
        || (ancestor.Sign is { } sign && sign != stampOf(ancestor.Cluster));

    public PointName NewestOf(Guid cluster) => _clusters[cluster].Last();

    /// <exception cref="BackupException">No point is of that cluster.</exception>
    public static IReadOnlyList<PointName> OfCluster(IReadOnlyList<PointName> points, string? cluster) => points
        .Where(point => point.Cluster.ToString("n").StartsWith(
            cluster?.Replace("-", "", StringComparison.Ordinal) ?? "", StringComparison.OrdinalIgnoreCase))
        .ToList() is [_, ..] some
            ? some
            : throw new BackupException(BackupFailure.Refused, $"there is no restore point of the cluster {cluster}.");

    public static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private BackupException Ambiguous(List<PointName> several)
    {
        var faults = several.ConvertAll(point => KeyFaultOf(point));
        var clusters = several.Zip(faults, (point, key) =>
            $"{point.Cluster} (until {Text(point.Id.Time)}; its point {key?.Fault ?? $"is {point.Id}"})");
        return !faults.Contains(null) ? faults[^1]! : new BackupException(
            BackupFailure.Invalid,
            $"the target has restore points of {several.Count} clusters: {string.Join(", ", clusters)}. "
            + $"Choose one with {names.Cluster}, or give a point's id with {names.At}.");
    }

    /// <summary>Whether a cluster was restored from that of a point, which has not gone on since.</summary>
    private bool HasReplaced(Guid cluster, PointName point) => AncestorsOf(cluster).Any(ancestor =>
        ancestor.Cluster == point.Cluster && !HasGoneOn(ancestor, NewestOf(point.Cluster), StampOf));

    private bool IsCopy(Guid cluster, Guid of) =>
        new History(cluster) { Sources = [.. AncestorsOf(cluster).Select(ancestor => ancestor.Cluster)] }
            .To(new History(of)) == HistoryRelation.Copy;

    private List<Ancestor> AncestorsOf(Guid cluster) => _ancestors.TryGetValue(cluster, out var known)
        ? known
        : _ancestors[cluster] = [.. ancestorsOf(NewestOf(cluster))];

    /// <summary>A time without a fraction includes its second, so that a listed time finds its own point.</summary>
    private DateTimeOffset TimeOf(string text)
    {
        var match = IsoTime().Match(text.Trim());
        if (!match.Success || !DateTimeOffset.TryParse(
            match.Groups["time"].Value + match.Groups["offset"].Value,
            CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
        {
            throw new BackupException(
                BackupFailure.Invalid,
                $"{names.At} '{text}' is neither the id of a restore point nor a time like 2027-01-31T14:05 "
                + "(in UTC) or 2027-01-31T15:05:30+01:00.");
        }

        return !match.Groups["fraction"].Success && time.Year < 9999 ? time.AddMilliseconds(999) : time;
    }

    [GeneratedRegex(
        @"^(?<time>\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(?<fraction>\.\d+)?)?)"
        + @" ?(Z|UTC|(?<offset>[+-]\d\d:?\d\d))?$",
        RegexOptions.IgnoreCase)]
    private static partial Regex IsoTime();
}
