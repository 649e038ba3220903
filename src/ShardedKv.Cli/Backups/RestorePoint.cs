using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Cli.Progress;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Backups;
using ShardedKv.Storage.Backups;

namespace ShardedKv.Cli.Backups;

/// <summary>A point of a cluster's scheduled backups, as a restore reads it.</summary>
internal sealed class RestorePoint(BackupRepository repository, PointManifest manifest) : IBackupRows
{
    private const int ShardsVerifiedAtOnce = 4;

    private readonly Dictionary<int, PointShard> _shards = manifest.Shards.ToDictionary(shard => shard.Shard);

    /// <summary>Each layer of an open shard has a buffer of up to one megabyte.</summary>
    public int OpenShardsMax => 8;

    /// <summary>Reads every row of a point.</summary>
    /// <exception cref="BackupException">The point is damaged, or cannot be read.</exception>
    public static async Task<VerifiedBackup> VerifyAsync(
        BackupRepository repository, PointName name, Key? prefix, ProgressView view, CancellationToken cancellation)
    {
        var manifest = repository.ManifestOf(name, cancellation);
        var configuration = manifest.Configuration;
        if (BackupVerification.FaultOfShards(configuration, manifest.Shards.Select(shard => shard.Shard)) is { } fault)
        {
            throw new BackupDamageException($"{repository.Address}/{name.Manifest}", 0, fault);
        }

        var (point, survey) = (new RestorePoint(repository, manifest), new BackupSurvey(configuration, prefix));
        await view.RunAsync("verifying the backup", manifest.Rows, "rows", meter => Parallel.ForEachAsync(
            manifest.Shards,
            new ParallelOptions { MaxDegreeOfParallelism = ShardsVerifiedAtOnce, CancellationToken = cancellation },
            async (shard, token) =>
            {
                await foreach (var block in point.ReadAsync(shard.Shard, token).ConfigureAwait(false))
                {
                    survey.Saw(shard.Shard, block);
                    meter.Add(block.Length);
                }
            })).ConfigureAwait(false);
        var revisions = manifest.Shards.ToImmutableDictionary(shard => shard.Shard, shard => shard.Revision);
        return new VerifiedBackup(
            $"restore point {name.Id}", RequestId.FromText($"{name.Cluster:n} {name.Id}").Value, name.Id.Time,
            configuration, revisions, point, survey)
        {
            Point = name.Id,
        }.Selected();
    }

    public async IAsyncEnumerable<ImmutableArray<BackupRow>> ReadAsync(
        int shard, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var rows =
            repository.RowsOf(manifest.Configuration.Cluster, _shards[shard], cancellation).GetEnumerator();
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
