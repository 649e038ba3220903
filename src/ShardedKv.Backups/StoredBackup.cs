using System.Collections.Immutable;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Node.Http;
using ShardedKv.Raft;

namespace ShardedKv.Backups;

/// <summary>A backup in either layout, of which the manifest has been read.</summary>
/// <param name="Name">What the user knows it by.</param>
/// <param name="Id">A restore that is run again is recognized by it.</param>
/// <param name="Shards">The revision and the number of rows of each shard.</param>
/// <param name="ReadAsync">Gives a shard's rows in blocks, in the order of their keys, and checks them on the way. It
/// throws <see cref="BackupException"/>.</param>
/// <param name="OpenShardsMax">How many shards may be read side by side.</param>
internal sealed record StoredBackup(
    string Name,
    Guid Id,
    DateTimeOffset Taken,
    ConfigurationDocument Configuration,
    ImmutableDictionary<int, (long Revision, long Rows)> Shards,
    Func<int, CancellationToken, IAsyncEnumerable<ImmutableArray<BackupRow>>> ReadAsync,
    int OpenShardsMax)
{
    /// <summary>The id of a restore point; null for a single backup.</summary>
    public string? Point { get; init; }

    /// <summary>False if its shards are not known to be of one instant.</summary>
    public bool IsConsistent { get; init; } = true;

    /// <returns>Null if the configuration's shards cover all keys and are the listed ones.</returns>
    public static string? FaultOfShards(ConfigurationDocument configuration, IEnumerable<int> listed) =>
        ConfigurationRules.Fault(
        [
            .. configuration.Shards.Select(
                shard => new ShardAssignment(shard.Range, new ShardId(shard.Shard), new GroupId(shard.Group))),
        ])
        ?? (listed.Order().SequenceEqual(configuration.Shards.Select(shard => shard.Shard).Order())
            ? null
            : "its list of files does not match the shards in its configuration");
}
