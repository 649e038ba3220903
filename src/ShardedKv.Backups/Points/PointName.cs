using System.Globalization;

namespace ShardedKv.Backups;

/// <summary>What the name of a point's manifest says, so that a listing of a target needs to read no file.</summary>
/// <remarks>Each cluster has its own folders. A new cluster with the settings of a lost one must neither build on that
/// cluster's points nor delete them.</remarks>
/// <param name="Parent">The point whose layers this one builds on; null if there is none.</param>
internal sealed record PointName(Guid Cluster, PointId Id, PointId? Parent)
{
    public const string AllManifests = "points/";

    private const string NoParent = "none";

    /// <summary>The name of the manifest in the target.</summary>
    public string Manifest => $"{ManifestsOf(Cluster)}{Id}.after.{Parent?.ToString() ?? NoParent}";

    public static string ManifestsOf(Guid cluster) => $"{AllManifests}{cluster}/";

    public static string LayersOf(Guid cluster) => $"data/{cluster}/";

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
