using System.Collections.Immutable;

namespace ShardedKv.Backups.Points;

/// <summary>The lines in which a cluster's origin names its ancestors.</summary>
/// <remarks>A line is the name of a manifest, <c>alive/CLUSTER/STAMP</c> for a sign of life, or only a cluster's id if
/// the restore does not continue that cluster's points. Earlier versions read only the first kind.</remarks>
internal static class OriginLines
{
    public const int CountMax = 2 * Ancestor.CountMax;

    private const int StampCharsMax = 40;

    public static string[] Of(ImmutableArray<Ancestor> ancestors) =>
    [
        .. ancestors.Select(one => one.Newest),
        .. ancestors.Where(one => one.Sign is not null).Select(one => SignOf(one.Cluster) + one.Sign),
    ];

    public static ImmutableArray<Ancestor> Read(string[] lines) =>
    [
        .. lines.Select(PointName.Parse).OfType<PointName>().Select(point => new Ancestor(point.Cluster, point.Manifest)
        {
            Sign = Array.Find(lines, line => line.StartsWith(SignOf(point.Cluster), StringComparison.Ordinal))
                ?[SignOf(point.Cluster).Length..],
        }),
    ];

    public static bool IsManifest(string line) => PointName.Parse(line) is not null;

    public static bool IsValid(string? line) => line is not null && (IsManifest(line) || IsId(line)
        || (line.Split('/') is [var folder, var cluster, { Length: <= StampCharsMax } stamp]
            && $"{folder}/" == LifeSigns.Folder && IsId(cluster) && !stamp.Any(char.IsControl)));

    public static bool IsId(string text) => Guid.TryParse(text, out var id) && $"{id}" == text;

    private static string SignOf(Guid cluster) => $"{LifeSigns.Folder}{cluster}/";
}
