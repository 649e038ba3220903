using System.Text.Json.Serialization;

namespace ShardedKv.Backups;

/// <summary>A cluster that another one was restored from, directly or through others.</summary>
/// <param name="Newest">The name of the manifest of its newest point at that time. If it has a later one now, both
/// clusters have gone on, and neither has replaced the other.</param>
internal sealed record Ancestor(Guid Cluster, string Newest)
{
    /// <summary>A cluster remembers so many, the nearest first. Their own points name the more distant ones.</summary>
    public const int CountMax = 16;

    /// <summary>The stamp of its sign of life at that time; null if an earlier version made the restore. If it has
    /// another now, it has gone on too.</summary>
    /// <remarks>The two are compared only when a later restore needs to know. So no clock is asked, and a source
    /// that was only down for a while counts as well.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Sign { get; init; }
}
