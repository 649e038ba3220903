namespace ShardedKv.Backups.Points;

/// <summary>Deletes one cluster's restore points and their layers, beside any other use of the target. It may be
/// interrupted anywhere. The methods block, and throw <see cref="BackupException"/>.</summary>
internal sealed class Pruning(BackupRepository repository, Guid cluster, CancellationToken cancellation)
{
    /// <summary>A point that is deleted meanwhile may have a reader or a child that the listings have missed.</summary>
    private const string OthersDelete = "other points are being deleted at the same time";

    public List<PointHold.Held> Holds() => PointHold.List(repository.Target, cluster, cancellation);

    /// <summary>With this the points are gone. Their layers stay until the next <see cref="Sweep"/>.</summary>
    public void Delete(IEnumerable<PointName> points) =>
        repository.Target.Delete(points.Select(point => point.Manifest), cancellation);

    public void Release(IEnumerable<PointHold.Held> holds) =>
        repository.Target.Delete(holds.Select(hold => hold.File), cancellation);

    /// <summary>Deletes the layers that no point needs.</summary>
    /// <remarks>The order of the listings matters: layers, holds, points. A layer's writer holds it from before it
    /// exists until its manifest does, so it shows among the holds or among the points.</remarks>
    /// <returns>Why that has to wait; null if it is done.</returns>
    public string? Sweep()
    {
        var listed = repository.Points(cluster, cancellation).Select(point => point.Id).ToHashSet();
        var candidates = repository.Target.List(PointName.LayersOf(cluster), cancellation).Select(file => file.Name)
            .Where(file => PointName.WriterOf(file) is { } writer && !listed.Contains(writer))
            .ToHashSet();
        if (candidates.Count == 0)
        {
            return null;
        }

        var holds = Holds();
        var points = repository.Points(cluster, cancellation);
        var ids = points.Select(point => point.Id).ToHashSet();
        if (holds.Find(hold => hold.Read is { } read && !ids.Contains(read)) is { } late)
        {
            return $"the deleted point {late.Read} is still in use";
        }

        if (!listed.IsSubsetOf(ids))
        {
            return OthersDelete;
        }

        ids.UnionWith(holds.Select(hold => hold.Written).OfType<PointId>());
        candidates.RemoveWhere(file => ids.Contains(PointName.WriterOf(file)!.Value));
        var reason = KeepNeeded(points, candidates);
        repository.Target.Delete(reason is null ? candidates.Order(StringComparer.Ordinal) : [], cancellation);
        return reason;
    }

    /// <summary>A point uses only its own layers and those of its parent. So only the manifests of points whose parent
    /// is not the one before them are read.</summary>
    private string? KeepNeeded(List<PointName> points, HashSet<string> candidates)
    {
        PointName? known = null;
        foreach (var point in points)
        {
            try
            {
                if (known is null || !point.IsChildOf(known))
                {
                    candidates.ExceptWith(repository.ManifestOf(point, cancellation).Files());
                }

                known = point;
            }
            catch (BackupKeyException key)
            {
                return $"the point {point.Id} {key.Fault}, so it is not known which files it needs";
            }
            catch (BackupDamageException)
            {
                if (!repository.Exists(point, cancellation))
                {
                    return OthersDelete;
                }

                // The layers of the newest point are the cluster's last copy, even if they cannot be restored as is.
                if (point == points[^1])
                {
                    return $"the newest point {point.Id} is damaged";
                }

                known = null;
            }
        }

        return null;
    }
}
