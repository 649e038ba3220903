namespace ShardedKv.Core.Operations;

/// <summary>A restore point or a single backup, as its manifest describes it.</summary>
/// <param name="Fault">Why the manifest cannot be read, which leaves the figures null; null if it can.</param>
internal sealed record BackupInfo(
    string Id, DateTimeOffset Time, Guid Cluster, long? Keys, long? NewBytes, string? Fault);
