using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Meta;

namespace ShardedKv.Backups;

/// <summary>Opens a point of a cluster's scheduled backups for a restore.</summary>
internal static class RestorePoint
{
    /// <summary>Each layer of an open shard has a buffer of up to one megabyte.</summary>
    private const int OpenShardsMax = 8;

    /// <exception cref="BackupException">The manifest is damaged, or cannot be read.</exception>
    public static StoredBackup Read(BackupRepository repository, PointName name, CancellationToken cancellation)
    {
        var manifest = repository.ManifestOf(name, cancellation);
        var fault = StoredBackup.FaultOfShards(manifest.Configuration, manifest.Shards.Select(shard => shard.Shard));
        var shards = fault is null
            ? manifest.Shards.ToDictionary(shard => shard.Shard)
            : throw new BackupDamageException($"{repository.Address}/{name.Manifest}", 0, fault);
        return new StoredBackup(
            $"restore point {name.Id}", RequestId.FromText($"{name.Cluster:n} {name.Id}").Value, name.Id.Time,
            manifest.Configuration,
            manifest.Shards.ToImmutableDictionary(shard => shard.Shard, shard => (shard.Revision, shard.Rows)),
            (shard, token) => BlocksAsync(repository.RowsOf(name.Cluster, shards[shard], token), token), OpenShardsMax)
        {
            Point = name.Id.ToString(),
        };
    }

    private static async IAsyncEnumerable<ImmutableArray<BackupRow>> BlocksAsync(
        IEnumerable<BackupRow> all, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var rows = all.GetEnumerator();
        while (await Task.Run(() => NextBlock(rows), cancellation).ConfigureAwait(false) is { IsEmpty: false } block)
        {
            yield return block;
        }
    }

    private static ImmutableArray<BackupRow> NextBlock(IEnumerator<BackupRow> rows)
    {
        var block = ImmutableArray.CreateBuilder<BackupRow>();
        for (var bytes = 0; bytes < BackupBlock.PayloadBytes && rows.MoveNext(); bytes += rows.Current.Size)
        {
            block.Add(rows.Current);
        }

        return block.DrainToImmutable();
    }
}
