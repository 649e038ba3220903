using System.Globalization;

namespace ShardedKv.Core.Requests;

/// <summary>Names the replica that keeps a group's part of a cut.</summary>
internal sealed record CutPlace(Guid Cut, int Group, long Replica)
{
    /// <returns>Null if the text is not what <see cref="ToString"/> writes.</returns>
    public static CutPlace? Parse(string text) =>
        text.Split('.') is [var id, var groupText, var replicaText]
        && Guid.TryParseExact(id, "n", out var cut)
        && int.TryParse(groupText, NumberStyles.None, CultureInfo.InvariantCulture, out var group)
        && long.TryParse(replicaText, NumberStyles.None, CultureInfo.InvariantCulture, out var replica)
            ? new CutPlace(cut, group, replica)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Cut:n}.{Group}.{Replica}");
}
