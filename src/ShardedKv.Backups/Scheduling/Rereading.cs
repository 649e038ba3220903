using ShardedKv.Backups.Points;
using ShardedKv.Backups.Writing;

namespace ShardedKv.Backups.Scheduling;

/// <summary>Reads a shard of a restore point again, to find damage before a restore does. It blocks.</summary>
/// <param name="note">Is told what the next point has to replace.</param>
internal sealed class Rereading(
    BackupRepository repository, BackupPolicy policy, IBackupObserver observer, Action<DamagedLayer> note)
{
    /// <summary>Stands in place of a shard's number if the manifest itself is damaged.</summary>
    private const int ManifestsShard = -1;

    /// <summary>The manifest is read with the first shard.</summary>
    public void Read(PointName point, PointManifest manifest, PointShard shard, CancellationToken cancellation)
    {
        try
        {
            Reread(point, shard, cancellation);
            if (shard == manifest.Shards[0] && repository.TryRead(point, cancellation).Fault is { } fault
                && repository.Exists(point, cancellation))
            {
                note(new DamagedLayer(ManifestsShard, $"{point.Id}"));
                observer.Warn($"The manifest of restore point {point.Id} {fault}. The next point is a full copy");
            }
        }
        catch (BackupException failure)
        {
            observer.Warn($"Shard {shard.Shard} of restore point {point.Id} could not be reread: {failure.Message}");
        }
    }

    private void Reread(PointName point, PointShard shard, CancellationToken cancellation)
    {
        // A file that cannot be read twice, although its manifest can in between, is replaced too.
        var fault = FaultOf(point, shard, cancellation);
        if (fault is BackupTargetException)
        {
            repository.ManifestOf(point, cancellation);
            fault = FaultOf(point, shard, cancellation);
            repository.ManifestOf(point, cancellation);
        }

        // The files of a point that has been deleted are missing, but that is no damage.
        if (fault is not null && repository.Exists(point, cancellation))
        {
            var layer = repository.LayerAtFault(point.Cluster, shard, fault);
            note(new DamagedLayer(shard.Shard, layer.Point) { IsInDoubt = fault is BackupTargetException });
            observer.Warn($"{fault.Message}. The next restore point copies shard {shard.Shard} in full again");
        }
    }

    private BackupException? FaultOf(PointName point, PointShard shard, CancellationToken cancellation)
    {
        try
        {
            var pace = new ReadPace(policy.BytesPerSecond, cancellation);
            foreach (var row in repository.RowsOf(point.Cluster, shard, cancellation))
            {
                pace.Pass(row);
            }

            return null;
        }
        catch (BackupException failure)
        {
            return failure;
        }
    }
}
