using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Restoring;

/// <summary>Which restore point a new cluster begins with. Without a cluster and a point, it is the newest.</summary>
/// <remarks>The choice stays in the settings after the restore, and is made again at the next disaster. It must then
/// never lead to the old data without notice.</remarks>
/// <param name="Cluster">The beginning of a cluster's id. The clusters restored from that one count as well.</param>
/// <param name="Discarded">The beginnings of the ids of the clusters, restored from that of
/// <paramref name="Point"/>, whose data the operator knowingly gives up.</param>
internal sealed record StartChoice(string? Cluster, PointId? Point, string[] Discarded)
{
    public const string Setting = "sharded-kv.backup.restore-on-start";

    public static readonly StartChoice Newest = new(null, null, []);

    public static readonly OptionNames Names = OptionNames.CommandLine with
    {
        At = "that setting",
        Paused = "sharded-kv.backup.restore-paused-on-start",
        Cluster = Setting,
        Overwrite = "`skv restore --overwrite` on a cluster that serves",
        SkipDamaged = $"`skv restore --skip-damaged` into a cluster that is founded without {Setting}",
    };

    private const string InsteadOf = " instead of ";
    private const int IdDigitsMin = 4;
    private const int IdDigitsShown = 8;

    /// <summary>The path or URL of the backup; null if it is in the cluster's own target.</summary>
    public string? Place { get; init; }

    /// <returns>Null if the text names neither a place, a cluster nor a point.</returns>
    public static StartChoice? Parse(string text) => text.Split(InsteadOf, StringSplitOptions.TrimEntries) switch
    {
        _ when text.AsSpan().ContainsAny('/', '\\') => Newest with { Place = text },
        [var one] when PointId.Parse(one) is { } point => new(null, point, []),
        [var one] when IsOfCluster(one) => new(one, null, []),
        [var one, var others] when PointId.Parse(one) is { } point
            && others.Split(',', StringSplitOptions.TrimEntries) is var clusters && clusters.All(IsOfCluster) =>
            new(null, point, [.. clusters.Select(Digits)]),
        _ => null,
    };

    /// <summary>Reads the manifest of the point to restore. It blocks.</summary>
    /// <param name="begun">The point whose restore has begun; empty if there is none.</param>
    /// <returns>Null if the cluster is to start empty.</returns>
    /// <exception cref="BackupException">The target cannot be read, or does not have exactly one such point.
    /// </exception>
    public StoredBackup? Read(BackupSource source, string begun, CancellationToken cancellation)
    {
        if (Place is not null)
        {
            var stored = source.Read(begun.Length > 0 && !source.IsSingle ? begun : null, null, true, cancellation);
            return begun.Length == 0 || begun == stored.ShownId ? stored : throw Invalid(
                $"the restore of {begun} has begun, but {Place} now has {stored.Name}. Put the first one back, or "
                + "start all nodes again with empty data directories.");
        }

        var isEmpty = source.IsEmpty(cancellation);
        if (isEmpty && begun.Length == 0 && Cluster is null && Point is null)
        {
            return source.FindStray(cancellation) is not { } stray ? null : throw Invalid(
                $"{source.Repository.Address} has no restore points, but there are backups in it, such as {stray}. "
                + "The target must be the folder that contains `points` and `data`, or an empty one.");
        }

        // The cluster would add its points to that directory, and the next disaster would not find them.
        if (source.IsSingle)
        {
            throw Invalid(
                $"{source.Repository.Address} has a single backup, so it cannot be the target of scheduled backups. "
                + $"Set {Setting} to its path instead of on, and give the target another directory or none.");
        }

        var points = source.Points(cancellation);
        if (begun.Length > 0)
        {
            return Point is null || $"{Point}" == begun ? source.Read(begun, null, false, cancellation) : throw Invalid(
                $"the restore of {begun} has begun, so it is too late for {Point}. Set {Setting} to on, or start all "
                + "nodes again with empty data directories.");
        }

        if (points.Find(point => point.Id == Point) is { } named)
        {
            CheckDescendants(named, source.Choice(points, cancellation));
        }

        return source.Read(Point?.ToString(), Cluster, withDescendants: true, cancellation);
    }

    /// <summary>Checks the own target of a cluster that begins with <see cref="Place"/>. It blocks.</summary>
    /// <exception cref="BackupException">It has points, which may be those of the last cluster that began so.
    /// </exception>
    public void CheckTarget(BackupSource target, CancellationToken cancellation)
    {
        if (target.IsSingle || target.Repository.Points(null, cancellation) is not [])
        {
            throw Invalid(
                $"{Setting} names {Place}, but the target {target.Repository.Address} has backups too, which may be "
                + "newer. Set it to on for the target's newest point, or give this cluster an empty target or none.");
        }
    }

    private static bool IsOfCluster(string text) =>
        Digits(text) is { Length: >= IdDigitsMin and <= 32 } digits && digits.All(char.IsAsciiHexDigit);

    private static string Digits(string id) => id.Replace("-", "", StringComparison.Ordinal);

    private static BackupException Invalid(string message) => new(BackupFailure.Invalid, message);

    private void CheckDescendants(PointName point, PointChoice choice)
    {
        var later = choice.WithDescendants([point.Cluster]).Where(cluster => cluster != point.Cluster)
            .Select(cluster => cluster.ToString("n")).Order(StringComparer.Ordinal).ToList();
        if (!later.All(id => Discarded.Any(given => id.StartsWith(given, StringComparison.OrdinalIgnoreCase))))
        {
            var ids = string.Join(',', later.Select(id => id[..IdDigitsShown]));
            throw Invalid(
                $"the cluster of restore point {point.Id} has been restored before, and the target has later points of "
                + $"the cluster{(later.Count > 1 ? "s" : "")} {ids}. Set {Setting} to on for the newest data, or to "
                + $"\"{point.Id}{InsteadOf}{ids}\" to give that data up.");
        }
    }
}
