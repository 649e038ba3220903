namespace ShardedKv.Backups;

/// <summary>A cluster that another one was restored from, directly or through others.</summary>
/// <param name="Newest">The name of the manifest of its newest point at that time. If it has a later one now, both
/// clusters have gone on, and neither has replaced the other.</param>
internal sealed record Ancestor(Guid Cluster, string Newest)
{
    /// <summary>A cluster remembers so many, the nearest first. Their own points name the more distant ones.</summary>
    public const int CountMax = 16;
}
