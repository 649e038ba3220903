using System.Collections.Immutable;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Backups.Writing;

/// <summary>A cluster whose nodes write their shards to the target themselves.</summary>
internal interface IWritesPoints : ITakesCuts
{
    Task<ClusterFacts> FactsAsync(CancellationToken cancellation);

    Task<PointShard> WriteAsync(int shard, string cut, ShardBackup work, CancellationToken cancellation);
}

/// <summary>What a point needs of the cluster's own records. They are read before its cut.</summary>
internal sealed record ClusterFacts(History History)
{
    public Guid Cluster => History.Cluster;

    /// <inheritdoc cref="PointManifest.TakenBy"/>
    public string Node { get; init; } = "";

    public bool RequiresLogin { get; init; }

    /// <summary>The clusters that this one was restored from.</summary>
    public ImmutableArray<Ancestor> Ancestors { get; init; } = [];

    /// <inheritdoc cref="PointManifest.Access"/>
    public byte[]? Access { get; init; }

    /// <summary>The history against which an operator has chosen this one; null if there is none.</summary>
    public History? Rejected { get; init; }

    /// <summary>Whether the point shows that a recovery has replaced this history, and no operator has undone that.
    /// </summary>
    public bool IsReplacedBy(PointManifest point) =>
        History.IsReplacedBy(point.HistoryBeside(History), Rejected);
}

/// <summary>What the scheduler has decided about the next point.</summary>
/// <param name="Points">The cluster's points so far, the oldest first.</param>
/// <param name="NoteCut">Is called at each cut with the newest of them, and returns its age, at least.</param>
/// <param name="FullEvery">A shard whose full copy is this old is copied in full again.</param>
/// <param name="Damaged">Layers that have been found damaged since the newest point.</param>
internal sealed record PointOrder(
    ClusterFacts Facts, List<PointName> Points, Func<PointName?, TimeSpan> NoteCut, TimeSpan FullEvery,
    ImmutableArray<DamagedLayer> Damaged)
{
    /// <summary>Attempts keep failing, so a newest point that the target refuses to give leads to a full copy.
    /// </summary>
    public bool MayIgnoreParent { get; init; }

    /// <summary>Is called before a point is published, and returns <see cref="PointManifest.IsAnnounced"/>.</summary>
    public required Func<PointName, CancellationToken, Task<bool>> AnnounceAsync { get; init; }
}

/// <summary>Stores a backup as a restore point, which has only what has changed since its parent.</summary>
internal sealed class PointLayout(
    IWritesPoints cluster, BackupRepository repository, PointOrder order, TimeProvider time, Random random)
    : IBackupLayout<PointShard, (PointName Name, PointManifest Manifest)>, IDisposable
{
    /// <summary>Requests to S3 cost money, so a point checks the files of only so many earlier points there.</summary>
    private const int FoldersCheckedMax = 4;

    private const int DamagedMax = 1024;

    private static readonly TimeSpan DiscardTimeMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ClockErrorMax = TimeSpan.FromMinutes(1);

    private readonly PointName? _parent = order.Points.LastOrDefault();
    private Dictionary<int, PointShard> _before = [];
    private PointManifest _manifest = null!;
    private PointName? _name;
    private PointHold? _hold;
    private bool _mayBePublished;

    /// <summary>Each node writes one at a time.</summary>
    public int ShardsAtOnce => _manifest.Configuration.Shards.Length;

    /// <summary>Whether the cut was taken, so that a failure may be the target's.</summary>
    public bool HasBegun => _name is not null;

    public Task BeginAsync(ConfigurationDocument configuration, bool isConsistent, CancellationToken cancellation) =>
        Blocking.RunAsync(() =>
        {
            // The time is read after the cut, so that a point has no write that was sent after its time.
            var (now, sinceParent) = (time.GetUtcNow(), order.NoteCut(_parent));
            Dispose();
            var id = NewId(configuration.Cluster, now, sinceParent, cancellation);
            var clock = (_parent?.Clock ?? TimeSpan.Zero) + sinceParent + TimeSpan.FromMilliseconds(1);
            _name = PointName.At(clock, configuration.Cluster, id, _parent);
            _hold = new PointHold(repository.Target, configuration.Cluster, _parent?.Id, id, time, cancellation);
            var parent = ReadParent(cancellation);
            if (parent is not null && order.Facts.IsReplacedBy(parent))
            {
                throw Failed(
                    "the target's newest point shows that the cluster was recovered without this node; stop this node, "
                    + "or let it reach the recovered cluster and choose one of the two with `skv keep`");
            }

            var damaged = DamageOf(parent, clock, cancellation);
            _manifest = new(PointManifest.FormatNow, configuration, [])
            {
                Recovery = order.Facts.History.Recoveries.LastOrDefault(),
                Recoveries = order.Facts.History.Recoveries,
                TakenBy = order.Facts.Node,
                RequiresLogin = order.Facts.RequiresLogin,
                Ancestors = order.Facts.Ancestors,
                Access = order.Facts.Access,
                Damaged = damaged is [] ? null : [.. damaged.TakeLast(DamagedMax)],
            };

            // A shard that is left out gets a full copy. So a damaged point, or a new key, heals by itself.
            _before = (parent?.Shards ?? [])
                .Where(shard => clock - CopiedAt(shard) < order.FullEvery && !damaged.Any(shard.Uses))
                .ToDictionary(shard => shard.Shard);
        });

    public async Task<PointShard> CopyAsync(ShardDocument shard, string? cut, CancellationToken cancellation)
    {
        var work = new ShardBackup(_name!.Id.ToString(), _before.GetValueOrDefault(shard.Shard));
        var written = await cluster.WriteAsync(shard.Shard, cut!, work, cancellation).ConfigureAwait(false);
        var isFull = written.Layers[0].Point == work.Point;
        return (written.First, written.End) == (shard.First, shard.End)
            ? written with { CopiedAt = isFull || _name.Clock is null ? _name.Clock : CopiedAt(work.Before!) }
            : throw Failed("the shard map changed during the backup");
    }

    public async Task<(PointName Name, PointManifest Manifest)> FinishAsync(
        Dictionary<int, PointShard> shards, CancellationToken cancellation)
    {
        var manifest = _manifest with
        {
            Shards = [.. shards.Values.OrderBy(shard => shard.Shard)],
            IsAnnounced = await order.AnnounceAsync(_name!, cancellation).ConfigureAwait(false),
        };
        return (await Blocking.RunAsync(() => Publish(manifest, cancellation)).ConfigureAwait(false), manifest);
    }

    /// <summary>Deletes the layers of a point that has failed. What it misses goes with the expired points. It blocks.
    /// </summary>
    public void Dispose()
    {
        using var hold = _hold;
        using var limit = new CancellationTokenSource(DiscardTimeMax);
        _hold = null;
        try
        {
            if (hold is not null && !_mayBePublished)
            {
                var files = repository.Target.List(PointName.LayersOf(_name!.Cluster, $"{_name.Id}"), limit.Token);
                repository.Target.Delete(files.Select(file => file.Name), limit.Token);
            }
        }
        catch (Exception failure) when (failure is BackupException or OperationCanceledException)
        {
            // The failure of the point itself is the one to report.
        }
    }

    public void Discard() => Dispose();

    private static BackupException Failed(string reason) => new(BackupFailure.Unavailable, reason);

    private PointName Publish(PointManifest manifest, CancellationToken cancellation)
    {
        if (_hold!.HasLapsed)
        {
            throw Failed("the target could not be reached for so long that the point's files may have been deleted");
        }

        if (manifest.BytesAddedBy(_name!.Id) > 0
            && repository.FindMissing(manifest, $"{_name.Id}", cancellation) is [var missing, ..])
        {
            throw Failed(
                $"{repository.Address}/{PointName.LayerFile(_name.Cluster, missing.Point, missing.Shard, default)} "
                + "was written, but this node does not find it. All nodes must reach the same files at "
                + "sharded-kv.backup.target, so a directory must be on a shared file system");
        }

        // If this fails, the manifest may be there all the same, so the layers stay.
        cancellation.ThrowIfCancellationRequested();
        _mayBePublished = true;
        var name = repository.Publish(_name, manifest, cancellation);
        _hold.Dispose();
        _hold = null;
        return name;
    }

    private PointManifest? ReadParent(CancellationToken cancellation)
    {
        try
        {
            return _parent is null ? null : repository.TryRead(_parent, cancellation).Manifest;
        }
        catch (BackupTargetException) when (order.MayIgnoreParent)
        {
            return null;
        }
    }

    /// <summary>A point names its parent by the salt, so recent points must not share one. A wrong clock may
    /// also repeat the time of a deleted point whose layers are still in use, and those must not be overwritten.
    /// </summary>
    private PointId NewId(Guid ofCluster, DateTimeOffset now, TimeSpan sinceParent, CancellationToken cancellation)
    {
        var gap = PointId.At(now, 0).Time - _parent?.Id.Time;
        var mayRepeat = gap <= TimeSpan.Zero || gap > sinceParent + ClockErrorMax;
        var taken = order.Points.TakeLast(ushort.MaxValue / 2).Select(point => point.Id.Salt).ToHashSet();
        PointId id;
        do
        {
            id = PointId.At(now, (ushort)random.Next(1, ushort.MaxValue));
        }
        while (taken.Contains(id.Salt)
            || (mayRepeat && repository.Target.List(PointName.LayersOf(ofCluster, $"{id}"), cancellation).Any()));
        return id;
    }

    /// <summary>For a shard of the parent. Earlier versions have recorded only the times of wall clocks.</summary>
    private TimeSpan CopiedAt(PointShard shard) => shard.CopiedAt
        ?? (_parent!.Clock ?? TimeSpan.Zero) - (_parent.Id.Time - PointId.Parse(shard.Layers[0].Point)!.Value.Time)
            .Duration();

    /// <summary>The known damage that points in the target may still have.</summary>
    private List<DamagedLayer> DamageOf(PointManifest? parent, TimeSpan clock, CancellationToken cancellation)
    {
        var folders = (parent?.Shards ?? []).SelectMany(shard => shard.Layers).Select(layer => layer.Point).Distinct()
            .ToArray();
        random.Shuffle(folders);
        var missing = folders.Take(BackupTargets.IsUrl(repository.Address) ? FoldersCheckedMax : folders.Length)
            .SelectMany(folder => repository.FindMissing(parent!, folder, cancellation));
        var oldest = order.Points.FirstOrDefault()?.Clock ?? TimeSpan.Zero;
        return
        [
            .. (parent?.Damaged ?? []).Where(layer => layer.NotedAt > oldest)
                .Concat(order.Damaged.Concat(missing).Select(layer => layer with { NotedAt = clock }))
                .DistinctBy(layer => (layer.Shard, layer.Point, layer.IsInDoubt)),
        ];
    }
}
