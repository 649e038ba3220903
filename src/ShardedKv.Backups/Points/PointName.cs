using System.Globalization;

namespace ShardedKv.Backups.Points;

/// <summary>What the name of a point's manifest says, so that a listing of a target needs to read no file.</summary>
/// <remarks>
/// <para>Each cluster has its own folders. A new cluster with the settings of a lost one must neither build on that
/// cluster's points nor delete them.</para>
/// <para>The order and the age of points come from <see cref="Clock"/>, which no wall clock affects. It is written in
/// the form of an id, where earlier versions wrote the parent's id. With a new form of name, their <c>skv</c> would
/// overlook the newer points and restore an old one as the newest.</para>
/// </remarks>
/// <param name="After">The <see cref="Clock"/> as a time since the year 1, with the parent's salt. In the points of
/// earlier versions it is the parent's id, or null if there is no parent.</param>
internal sealed record PointName(Guid Cluster, PointId Id, PointId? After)
{
    public const string AllManifests = "points/";
    public const string AllLayers = "data/";

    private const string NoParent = "none";
    private const int ClockYearsMax = 1000;

    /// <summary>The size of the manifest; 0 until it is written.</summary>
    public long Bytes { get; init; }

    /// <summary>How long the cluster had run with backups when it took the point, as it has measured that itself. Null
    /// for a point of an earlier version.</summary>
    public TimeSpan? Clock =>
        After is { Time.Year: < ClockYearsMax } after ? after.Time - DateTimeOffset.MinValue : null;

    /// <summary>The name of the manifest in the target.</summary>
    public string Manifest => $"{ManifestsOf(Cluster)}{Id}.after.{After?.ToString() ?? NoParent}";

    /// <param name="parent">The point whose layers it may use; null if there is none.</param>
    public static PointName At(TimeSpan clock, Guid cluster, PointId id, PointName? parent) =>
        new(cluster, id, PointId.At(DateTimeOffset.MinValue + clock, parent?.Id.Salt ?? 0));

    /// <summary>If so, this point uses only its own layers and those of the other.</summary>
    public bool IsChildOf(PointName other) => Clock is null ? After == other.Id : After?.Salt == other.Id.Salt;

    public static string ManifestsOf(Guid cluster) => $"{AllManifests}{cluster}/";

    public static string LayersOf(Guid cluster) => $"{AllLayers}{cluster}/";

    /// <summary>The folder of the layers that one point has written.</summary>
    public static string LayersOf(Guid cluster, string point) => $"{LayersOf(cluster)}{point}/";

    public static string LayerFile(Guid cluster, string point, int shard, LayerPart part) => string.Create(
        CultureInfo.InvariantCulture,
        $"{LayersOf(cluster, point)}{shard:d5}.{(part == LayerPart.Rows ? "rows" : "keys")}");

    /// <returns>Null for a file that is not a manifest.</returns>
    public static PointName? Parse(string file) =>
        file.Split('/') is [_, var clusterText, var name]
        && Guid.TryParse(clusterText, out var cluster)
        && name.Split('.') is [var idText, _, var parentText]
        && PointId.Parse(idText) is { } id
        && new PointName(cluster, id, PointId.Parse(parentText)) is var point && point.Manifest == file
            ? point
            : null;

    /// <returns>The point that wrote a layer's file; null for any other file.</returns>
    public static PointId? WriterOf(string file) => file.Split('/') is [_, _, var id, _] ? PointId.Parse(id) : null;
}

/// <summary>The two files of a layer.</summary>
internal enum LayerPart
{
    /// <summary>The rows, which a restore reads.</summary>
    Rows,

    /// <summary>The same keys with a fingerprint in place of each value, which later points compare with.</summary>
    Keys,
}
