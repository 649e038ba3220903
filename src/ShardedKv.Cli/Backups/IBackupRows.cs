using System.Collections.Immutable;
using ShardedKv.Core.Backups;

namespace ShardedKv.Cli.Backups;

/// <summary>The rows that a restore reads.</summary>
internal interface IBackupRows
{
    /// <summary>How many shards may be read side by side.</summary>
    int OpenShardsMax { get; }

    /// <returns>The rows of one shard of the backup, in blocks and in the order of their keys.</returns>
    IAsyncEnumerable<ImmutableArray<BackupRow>> ReadAsync(int shard, CancellationToken cancellation);
}
