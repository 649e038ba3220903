using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Points;

/// <summary>Opens and describes the points of a cluster's scheduled backups.</summary>
internal static class RestorePoint
{
    /// <summary>Each layer of an open shard has a buffer of up to one megabyte.</summary>
    private const int OpenShardsMax = 8;

    /// <param name="newest">The newest point of the same cluster.</param>
    /// <exception cref="BackupException">The manifest is damaged, or cannot be read.</exception>
    public static StoredBackup Read(
        BackupRepository repository, PointName name, PointName newest, CancellationToken cancellation)
    {
        var manifest = ReadUnlessDeleted(() => repository.ManifestOf(name, cancellation), cancellation);
        var fault = StoredBackup.FaultOfShards(manifest.Configuration, manifest.Shards.Select(shard => shard.Shard));
        var shards = fault is null
            ? manifest.Shards.ToDictionary(shard => shard.Shard)
            : throw new BackupDamageException($"{repository.Address}/{name.Manifest}", 0, fault);
        return new StoredBackup(
            $"restore point {name.Id}", RequestId.FromText($"{name.Cluster:n} {name.Id}").Value, name.Id.Time,
            manifest.Configuration,
            manifest.Shards.ToImmutableDictionary(shard => shard.Shard, shard => (shard.Revision, shard.Rows)),
            BlocksAsync, OpenShardsMax)
        {
            ShownId = name.Id.ToString(),
            Point = name.Id.ToString(),
            Access = manifest.Access,
            KeysOf = (shard, token) => repository.KeysOf(name.Cluster, shards[shard], token),
            RequiresLogin = manifest.RequiresLogin,
            Ancestors =
            [
                new(name.Cluster, newest.Manifest) { Sign = repository.StampOf(name.Cluster, cancellation) },
                .. (manifest.Ancestors ?? []).Take(Ancestor.CountMax - 1),
            ],
        };

        async IAsyncEnumerable<ImmutableArray<BackupRow>> BlocksAsync(
            int shard, [EnumeratorCancellation] CancellationToken token)
        {
            using var rows = repository.RowsOf(name.Cluster, shards[shard], token).GetEnumerator();
            while (await Blocking.RunAsync(() => ReadUnlessDeleted(() => NextBlock(rows), token))
                .ConfigureAwait(false) is { IsEmpty: false } block)
            {
                yield return block;
            }
        }

        // The files of a point that has been deleted are missing, but that is no damage.
        T ReadUnlessDeleted<T>(Func<T> read, CancellationToken token)
        {
            try
            {
                return read();
            }
            catch (BackupDamageException)
            {
                if (repository.Exists(name, token))
                {
                    throw;
                }

                throw new BackupException(
                    BackupFailure.Refused,
                    $"restore point {name.Id} was deleted while it was being read. Choose a newer point, or give the "
                    + "reader the right to write to the target, with which it keeps its point from being deleted.");
            }
        }
    }

    /// <summary>A point whose manifest cannot be read is described too, because its name tells its time.</summary>
    /// <param name="points">The newest ones of one cluster, the newest first.</param>
    /// <param name="read">As <see cref="BackupRepository.TryRead"/>.</param>
    public static List<BackupInfo> Describe(
        BackupRepository repository, IEnumerable<PointName> points,
        Func<PointName, (PointManifest? Manifest, string? Fault)> read, CancellationToken cancellation)
    {
        var (described, damaged) = (new List<BackupInfo>(), new HashSet<DamagedLayer>());
        foreach (var point in points)
        {
            var (manifest, fault) = read(point);
            damaged.UnionWith((manifest?.Damaged ?? []).Where(layer => !layer.IsInDoubt));
            fault ??= manifest!.Shards.Where(shard => damaged.Any(shard.Uses)).ToList() is [var first, .. var others]
                ? $"has a damaged copy of shard {first.Shard}" + (others is [] ? "" : $" and {others.Count} more")
                : null;
            described.Add(Describe(point, fault is null ? manifest : null) with { Fault = fault });
        }

        // A manifest that was deleted after the listing looks damaged.
        if (described.Find(point => point.Fault is not null) is { } faulty)
        {
            var left = repository.Points(faulty.Cluster, cancellation).Select(point => $"{point.Id}").ToHashSet();
            described.RemoveAll(point => !left.Contains(point.Id));
        }

        return described;
    }

    public static BackupInfo Describe(PointName point, PointManifest? manifest) => new()
    {
        Id = point.Id.ToString(),
        Time = point.Id.Time,
        Cluster = point.Cluster,
        Keys = manifest?.Keys,
        NewBytes = manifest?.BytesAddedBy(point.Id),
        HasUsers = manifest?.Access is not null,
        TakenBy = manifest?.TakenBy,
    };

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
