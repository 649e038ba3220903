using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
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
    public const string PausedSuffix = " (paused)";

    /// <summary>The id that listings show.</summary>
    public string ShownId { get; init; } = Id.ToString();

    /// <summary>Whether its rows are given as if its jobs had been paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>What a cluster is held for. A restore is resumed only in the way in which it began.</summary>
    public string HoldName => IsPaused ? ShownId + PausedSuffix : ShownId;

    /// <summary>The id of a restore point; null for a single backup.</summary>
    public string? Point { get; init; }

    /// <summary>False if its shards are not known to be of one instant.</summary>
    public bool IsConsistent { get; init; } = true;

    /// <summary>What a cluster has to remember after a complete restore. Empty for a single backup.</summary>
    public ImmutableArray<Ancestor> Ancestors { get; init; } = [];

    /// <summary>Gives a shard's keys from a file other than its rows; null if the backup has no such files. It blocks,
    /// and throws <see cref="BackupException"/>.</summary>
    public Func<int, CancellationToken, IEnumerable<Key>>? KeysOf { get; init; }

    /// <summary>The users, roles and tokens, as <see cref="Core.Security.SavedAccess"/> writes them; null if they were
    /// not saved.</summary>
    public byte[]? Access { get; init; }

    /// <summary>Its manifest says that the cluster required a login.</summary>
    public bool RequiresLogin { get; init; }

    public OptionNames Names { get; init; } = OptionNames.CommandLine;

    /// <summary>The same backup, in which these shards have no rows.</summary>
    public StoredBackup Without(IReadOnlySet<int> shards) => shards.Count == 0 ? this : this with
    {
        Shards = Shards.SetItems(shards.Select(shard => KeyValuePair.Create(shard, (Shards[shard].Revision, 0L)))),
        ReadAsync = (shard, cancellation) => shards.Contains(shard)
            ? AsyncEnumerable.Empty<ImmutableArray<BackupRow>>()
            : ReadAsync(shard, cancellation),
    };

    /// <returns>Null if the configuration's shards cover all keys and are the listed ones.</returns>
    public static string? FaultOfShards(ConfigurationDocument configuration, IEnumerable<int> listed) =>
        ConfigurationRules.Refusal(
        [
            .. configuration.Shards.Select(
                shard => new ShardAssignment(shard.Range, new ShardId(shard.Shard), new GroupId(shard.Group))),
        ])
        ?? (listed.Order().SequenceEqual(configuration.Shards.Select(shard => shard.Shard).Order())
            ? null
            : "its list of files does not match the shards in its configuration");
}
