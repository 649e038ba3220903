using ShardedKv.Backups.Points;
using ShardedKv.Backups.Writing;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Backups.Scheduling;

/// <summary>For one leadership, finds out whether another cluster writes to the target under the same id. The methods
/// block, and throw <see cref="BackupException"/>.</summary>
/// <remarks>The signs of life show a copy that runs at the same time, and the points show one that has run. Either
/// leaves a <see cref="CopyMark"/>, which both clusters and all restores obey.</remarks>
/// <param name="noteCopy">Is told whether the target has an unresolved mark, and the evidence if so.</param>
internal sealed class CopyGuard(
    BackupRepository repository, TimeSpan period, long writer, TimeProvider time, Action<Guid, string?> noteCopy)
{
    private const int ManifestsReadMax = 8;

    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private volatile SignWatch _watch = new(writer);

    /// <summary>How many signs it has tried to write.</summary>
    public long Signs { get; private set; }

    /// <summary>Whether others have been silent for long enough, as of the last look.</summary>
    public bool IsAlone => _watch.IsAlone(Now);

    private TimeSpan Now => time.GetElapsedTime(_began);

    public static string WarningOf(BackupRepository repository, Guid cluster) =>
        "another cluster with the same id, such as one that runs on a copy of this one's disks, has written to the "
        + "backups' target, so no restore point is deleted and a restore needs the id of a point; stop the copy or "
        + "give it a target of its own, and then run: "
        + $"skv backups resolve --from {repository.Argument} --of-cluster {cluster}";

    public void LeaveSign(ClusterFacts facts, CancellationToken cancellation)
    {
        lock (_gate)
        {
            Signs++;
            var files = new LifeSigns(repository.Target, facts.Cluster, cancellation);
            _ = IsMarked(facts.Cluster, files);

            // Nothing comes between this reading and the writing, which would hide a sign that is written then.
            _watch = _watch.Saw(files.ReadSign(), Now);
            files.Write(new LifeSign(writer, Signs, _watch.PeriodToWrite(period, Now), facts.Node));
        }
    }

    public bool MayDelete(Guid cluster, CancellationToken cancellation)
    {
        lock (_gate)
        {
            var files = new LifeSigns(repository.Target, cluster, cancellation);
            _watch = _watch.Saw(files.ReadSign(), Now);
            return !IsMarked(cluster, files) && IsAlone;
        }
    }

    /// <summary>Marks the target if one of these points was taken by a copy.</summary>
    /// <param name="strangers">The points that this node does not know, the oldest first.</param>
    /// <param name="isInformed">The node knows what a majority of the cluster remembers.</param>
    /// <returns>False if a recovery has replaced this cluster, which must then leave the points alone.</returns>
    public bool Evaluate(ClusterFacts facts, List<PointName> strangers, bool isInformed, CancellationToken cancellation)
    {
        var read = strangers.TakeLast(ManifestsReadMax)
            .Select(point => (Point: point, repository.TryRead(point, cancellation).Manifest))
            .Where(one => one.Manifest is not null)
            .Select(one => (one.Point, Manifest: one.Manifest!, Kinship: one.Manifest!.KinshipOf(facts.History)))
            .ToList();
        if (read.Exists(one => facts.IsReplacedBy(one.Manifest)))
        {
            return false;
        }

        var (point, manifest, _) = read.FindLast(one => one.Kinship == HistoryRelation.Sibling
            || (one.Kinship == HistoryRelation.Same && one.Manifest.IsAnnounced && isInformed));
        if (point is not null)
        {
            var files = new LifeSigns(repository.Target, facts.Cluster, cancellation);
            if (files.ReadMark()?.Covers(point) != true)
            {
                Mark(facts.Cluster, files, $"the point {point.Id} was taken by {manifest.TakenBy ?? "another node"}");
            }
        }

        return true;
    }

    private bool IsMarked(Guid cluster, LifeSigns files)
    {
        var evidence = files.ReadMark() is { ResolvedAt: null } mark ? mark.Evidence : null;
        if (evidence is null && _watch.ProvesCopy)
        {
            Mark(cluster, files, evidence = $"it also runs as {_watch.Other!.By}");
        }

        _watch = evidence is null ? _watch : _watch.Reported();
        noteCopy(cluster, evidence);
        return evidence is not null;
    }

    private void Mark(Guid cluster, LifeSigns files, string evidence)
    {
        files.Write(new CopyMark(evidence));
        noteCopy(cluster, evidence);
    }
}
