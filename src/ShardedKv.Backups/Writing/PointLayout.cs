using ShardedKv.Node.Http;

namespace ShardedKv.Backups;

/// <summary>A cluster whose nodes write their shards to the target themselves.</summary>
internal interface IWritesPoints : ITakesCuts
{
    /// <returns>The number of the cluster's newest recovery from a lost majority; 0 if there was none.</returns>
    Task<long> RecoveryAsync(CancellationToken cancellation);

    Task<PointShard> WriteAsync(int shard, string cut, ShardBackup work, CancellationToken cancellation);
}

/// <summary>Stores a backup as a restore point, which has only what has changed since its parent.</summary>
/// <param name="parent">Null for a full backup.</param>
internal sealed class PointLayout(
    IWritesPoints cluster, BackupRepository repository, PointName? parent, TimeSpan fullEvery, TimeProvider time)
    : IBackupLayout<PointShard, (PointName Name, PointManifest Manifest)>
{
    private static readonly TimeSpan DiscardTimeMax = TimeSpan.FromSeconds(30);

    private Dictionary<int, PointShard> _before = [];
    private PointManifest _manifest = null!;
    private PointName? _unpublished;

    /// <summary>Each node writes one at a time.</summary>
    public int ShardsAtOnce => _manifest.Configuration.Shards.Length;

    public async Task BeginAsync(ConfigurationDocument configuration, bool isConsistent, CancellationToken cancellation)
    {
        // The time is read after the cut, so that a point has no write that was sent after its time.
        var id = PointId.At(time.GetUtcNow(), (ushort)Random.Shared.Next(ushort.MaxValue));
        (_before, var recovered) = await Blocking.RunAsync(() => BaseOf(cancellation)).ConfigureAwait(false);
        _manifest = new(PointManifest.FormatNow, configuration, [])
        {
            Recovery = await cluster.RecoveryAsync(cancellation).ConfigureAwait(false),
        };
        _unpublished = recovered <= _manifest.Recovery
            ? new PointName(configuration.Cluster, id, _before.Count > 0 ? parent!.Id : null)
            : throw Failed(
                "the target's newest point shows that the cluster was recovered without this node; stop this node");
    }

    public async Task<PointShard> CopyAsync(ShardDocument shard, string? cut, CancellationToken cancellation)
    {
        var id = _unpublished!.Id;
        var work = new ShardBackup(id.ToString(), _before.GetValueOrDefault(shard.Shard), id.Time - fullEvery);
        var written = await cluster.WriteAsync(shard.Shard, cut!, work, cancellation).ConfigureAwait(false);
        return (written.First, written.End) == (shard.First, shard.End)
            ? written
            : throw Failed("the shard map changed during the backup");
    }

    public Task<(PointName Name, PointManifest Manifest)> FinishAsync(
        Dictionary<int, PointShard> shards, CancellationToken cancellation) => Blocking.RunAsync(() =>
    {
        var name = _unpublished!;
        var manifest = _manifest with { Shards = [.. shards.Values.OrderBy(shard => shard.Shard)] };
        if (manifest.Shards.Select(shard => repository.FindMissing(name.Cluster, shard, cancellation))
            .FirstOrDefault(file => file is not null) is { } missing)
        {
            throw Failed(
                $"{missing} was written, but this node does not find it. All nodes must reach the same files at "
                + "sharded-kv.backup.target, so a directory must be on a shared file system");
        }

        // If this fails, the manifest may be there all the same, so the layers stay.
        _unpublished = null;
        repository.Publish(name, manifest, cancellation);
        return (name, manifest);
    });

    /// <summary>Deletes the layers of a point that has failed. What it misses goes with the expired points.</summary>
    public Task DiscardAsync() => _unpublished is not { } point ? Task.CompletedTask : Blocking.RunAsync(() =>
    {
        using var limit = new CancellationTokenSource(DiscardTimeMax);
        repository.Discard(point.Cluster, point.Id, limit.Token);
    });

    private static BackupException Failed(string reason) => new(BackupFailure.Unavailable, reason);

    /// <summary>A shard that is left out gets a full copy. So a damaged point, or a new key, heals by itself.</summary>
    private (Dictionary<int, PointShard> Shards, long Recovery) BaseOf(CancellationToken cancellation)
    {
        var manifest = parent is null ? null : repository.TryRead(parent, cancellation).Manifest;
        var intact = manifest?.Shards.Where(one => repository.FindMissing(parent!.Cluster, one, cancellation) is null);
        return (intact?.ToDictionary(shard => shard.Shard) ?? [], manifest?.Recovery ?? 0);
    }
}
