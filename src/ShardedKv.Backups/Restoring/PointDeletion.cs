using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Restoring;

/// <summary>Deletes the restore points that an operator names, and the files that only they need. The methods block,
/// and throw <see cref="BackupException"/>.</summary>
/// <param name="cluster">The beginning of a cluster's id; null for any.</param>
internal sealed class PointDeletion(BackupSource source, string? cluster, CancellationToken cancellation)
{
    private readonly List<PointName> _points = source.IsSingle
        ? throw new BackupException(
            BackupFailure.Invalid, $"{source.Repository.Address} is a single backup. Delete the directory instead.")
        : source.Points(cancellation);

    public List<PointName> Named(IEnumerable<string> ids)
    {
        var choice = source.Choice(_points, cancellation);
        var named = ids.Select(id => PointId.Parse(id) is null
            ? throw new BackupException(BackupFailure.Invalid, $"'{id}' is not the id of a restore point.")
            : choice.Of(id, cluster)).Distinct().ToList();
        return _points.GroupBy(point => point.Cluster).FirstOrDefault(points => points.All(named.Contains)) is { } all
            ? throw new BackupException(
                BackupFailure.Refused,
                $"that would leave no restore point of the cluster {all.Key}. If that is meant, use --all.")
            : named;
    }

    /// <param name="at">The id of a point, or a time for the last point until then. That point stays.</param>
    public List<PointName> Before(string at)
    {
        var kept = source.Choice(_points, cancellation).Of(at, cluster);
        return [.. _points.Where(point => point.Cluster == kept.Cluster).TakeWhile(point => point != kept)];
    }

    public List<PointName> All()
    {
        var points = PointChoice.OfCluster(_points, cluster);
        return cluster is { Length: > 0 } && points.DistinctBy(point => point.Cluster).Count() == 1
            ? [.. points]
            : throw new BackupException(
                BackupFailure.Invalid, $"--all needs {source.Names.Cluster} with the id of exactly one cluster.");
    }

    /// <param name="ignoresHolds">Also deletes points that a backup or a restore has marked as in use.</param>
    /// <returns>Why files that no point needs had to stay; null if none did.</returns>
    public string? Delete(List<PointName> points, bool ignoresHolds)
    {
        var work = points.GroupBy(point => point.Cluster).Select(chosen =>
        {
            var pruning = new Pruning(source.Repository, chosen.Key, cancellation);
            var ids = chosen.Select(point => (PointId?)point.Id).ToHashSet();
            var holds = pruning.Holds().FindAll(hold => ids.Contains(hold.Read));
            if (holds is [var hold, ..] && !ignoresHolds)
            {
                throw new BackupException(
                    BackupFailure.Unavailable,
                    $"restore point {hold.Read} is in use by a backup or a restore. Nothing was deleted. Try again "
                    + "later, or use --force if that backup or restore has crashed.");
            }

            CheckKey(_points.FindLast(point => point.Cluster == chosen.Key && !ids.Contains(point.Id)));
            return (Pruning: pruning, Points: chosen, Holds: holds);
        }).ToList();
        string? reason = null;
        foreach (var (pruning, chosen, holds) in work)
        {
            pruning.Delete(chosen);
            pruning.Release(holds);
            reason = pruning.Sweep() ?? reason;
            if (_points.Where(point => point.Cluster == chosen.Key).All(chosen.Contains))
            {
                new LifeSigns(source.Repository.Target, chosen.Key, cancellation).Delete();
                new Retention(source.Repository.Target, chosen.Key, cancellation).Forget(oldest: null);
            }
        }

        return reason;
    }

    /// <summary>Without the key of the points that stay, nothing could be freed.</summary>
    private void CheckKey(PointName? staying)
    {
        try
        {
            _ = staying is null ? null : source.Repository.ManifestOf(staying, cancellation);
        }
        catch (BackupDamageException)
        {
            // The key may be right.
        }
    }
}
