using ShardedKv.Backups.Points;
using ShardedKv.Backups.Writing;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Backups.Scheduling;

/// <summary>Finds the points of the histories that a cluster came from, which only an operator deletes. The methods
/// block, and throw <see cref="BackupException"/>.</summary>
internal sealed class OtherHistories(BackupRepository repository, ClusterFacts facts, CancellationToken cancellation)
{
    private const int NamedMax = 3;

    /// <summary>The expired points after which another history went on. They may have writes that it lacks.</summary>
    /// <param name="points">The oldest first, beginning with the expired ones.</param>
    public List<PointName> BeforeRecoveries(List<PointName> points, int expired)
    {
        var (kept, later) = (new List<PointName>(), facts.History);
        var hasOthers = !facts.History.Recoveries.IsEmpty || facts.Rejected?.Cluster == facts.Cluster;
        for (var place = expired; place >= 0 && expired > 0 && hasOthers; place--)
        {
            if (repository.TryRead(points[place], cancellation).Manifest?.HistoryBeside(later) is { } history)
            {
                if (place < expired && later.To(history) != HistoryRelation.Same)
                {
                    kept.Add(points[place]);
                }

                later = history;
            }
        }

        return kept;
    }

    /// <returns>Null if there are none.</returns>
    public string? NoteOn(List<PointName> beforeRecoveries)
    {
        var ids = string.Join(' ', beforeRecoveries.Select(point => point.Id));
        var key = repository.IsEncrypted ? " --encryption-key-file FILE" : "";
        return beforeRecoveries is [] ? null
            : "the last restore point before a recovery does not expire, because it may have writes that were lost "
                + $"(to delete it: skv backups delete --from {repository.Argument}{key} {ids})";
    }

    /// <returns>A warning if a source has gone on, and a note on the points of the clusters that it has
    /// replaced. Those before one that has gone on are that one's concern.</returns>
    public (string? Warning, string? Note) Sources()
    {
        var (replaced, rival) = (new List<(Guid Cluster, int Points, long Bytes)>(), default(string));
        foreach (var ancestor in facts.Ancestors.Where(ancestor => ancestor.Cluster != facts.Cluster))
        {
            if (repository.Points(ancestor.Cluster, cancellation) is not [.., var newest] points)
            {
                continue;
            }

            if (PointChoice.HasGoneOn(ancestor, newest, cluster => repository.StampOf(cluster, cancellation)))
            {
                rival = $"this cluster was restored from cluster {ancestor.Cluster}, which still used the same target "
                    + "afterwards, so a restore has to ask which is meant; give one of them a target of its own, or, "
                    + $"if that cluster is gone and its data is not needed, run: {DeletionOf(ancestor.Cluster)}";
                break;
            }

            var layers = repository.Target.List(PointName.LayersOf(ancestor.Cluster), cancellation);
            var bytes = layers.Sum(file => file.Bytes) + points.Sum(point => point.Bytes);
            replaced.Add((ancestor.Cluster, points.Count, bytes));
        }

        var commands = string.Join("; ", replaced.TakeLast(NamedMax).Select(one => DeletionOf(one.Cluster)));
        return (rival, replaced is [] ? null
            : $"{replaced.Sum(one => one.Points)} restore points ({Size(replaced.Sum(one => one.Bytes))}) of "
                + $"{(replaced.Count == 1 ? "the cluster" : $"{replaced.Count} clusters")} that this one has replaced "
                + $"do not expire (to delete {(replaced.Count > NamedMax ? "the oldest" : "them")}: {commands})");
    }

    private static string Size(long bytes) => bytes < 10 << 20 ? $"{(bytes + 1023) >> 10} KiB" : $"{bytes >> 20} MiB";

    private string DeletionOf(Guid cluster) =>
        $"skv backups delete --from {repository.Argument} --of-cluster {cluster} --all";
}
