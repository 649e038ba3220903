namespace ShardedKv.Cli.Backups;

/// <summary>A shard can no longer be had as it was at the instant of a backup's cut.</summary>
internal sealed class CutLostException(string message) : Exception(message);
