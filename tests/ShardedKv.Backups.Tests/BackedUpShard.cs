using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Tests;

/// <summary>A cluster of one shard, which takes a restore point each minute in a directory of its own.</summary>
internal sealed class BackedUpShard : IDisposable
{
    private static readonly DateTimeOffset Began = new(2027, 1, 31, 0, 0, 0, TimeSpan.Zero);

    private readonly SortedDictionary<Key, (long Revision, byte[] Value, long? ExpiresAt)> _rows = [];
    private long _revision;
    private ushort _salt;

    public string Root { get; } = Directory.CreateTempSubdirectory("skv-points-").FullName;

    public Guid Cluster { get; } = Guid.NewGuid();

    public BackupKey? EncryptionKey { get; set; }

    public DateTimeOffset Now { get; set; } = Began;

    /// <summary>Leaves the number of keys out of new manifests, as earlier versions do.</summary>
    public bool IsEarlierVersion { get; set; }

    public BackupRepository Repository => new(new DirectoryTarget(Root), EncryptionKey);

    public List<PointName> Points => Repository.Points(Cluster, default);

    public string[] Files => Directory.GetFiles(Root, "*", SearchOption.AllDirectories);

    private long Time => Now.ToUnixTimeMilliseconds();

    /// <param name="revision">An older one, as a restore writes it.</param>
    public void Put(string key, byte[] value, TimeSpan? ttl = null, long? revision = null)
    {
        _revision++;
        _rows[Key.FromText(key)] = (revision ?? _revision, value, Time + (long?)ttl?.TotalMilliseconds);
    }

    public void Put(Key key, byte[] value) => _rows[key] = (++_revision, value, null);

    public void Delete(string key) => _revision += _rows.Remove(Key.FromText(key)) ? 1 : 0;

    public List<string> State() => TextOf(Rows());

    /// <param name="parent">The default is the newest point.</param>
    public PointName TakePoint(PointName? parent = null, bool isFull = false)
    {
        Now += TimeSpan.FromMinutes(1);
        parent = isFull ? null : parent ?? Points.LastOrDefault();
        var name = PointName.At(Now - Began, Cluster, PointId.At(Now, ++_salt), parent);
        var range = new RoutingRange(0, RoutingRange.EndMax);
        var header = new BackupHeader(
            new ClusterId(Cluster), default, default, range, default, new Revision(_revision), default, null);
        var before = parent is null ? null : ManifestOf(parent).Shards[0];
        var shard = new ShardBackup(name.Id.ToString(), before)
            .Write(Repository, header, Time, null, Rows(), default);
        shard = IsEarlierVersion ? shard with { Keys = null } : shard;
        var configuration = new ConfigurationDocument(
            Cluster, 1, 1, new LimitsDocument(1, 1, 1, 1, 1), [new ShardDocument(0, range.First, range.End, 1)]);
        return Repository.Publish(name, new PointManifest(PointManifest.FormatNow, configuration, [shard]), default);
    }

    public PointManifest ManifestOf(PointName point) => Repository.ManifestOf(point, default);

    public List<string> StateAt(PointName point) =>
        TextOf(Repository.RowsOf(Cluster, ManifestOf(point).Shards[0], default));

    public void Prune(TimeSpan keepFor)
    {
        var pruning = new Pruning(Repository, Cluster, default);
        pruning.Delete(PointHistory.Expired(Points, Now - Began - keepFor, TimeSpan.FromMinutes(1)));
        pruning.Sweep();
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private static List<string> TextOf(IEnumerable<BackupRow> rows) =>
        [.. rows.Select(row => $"{row.Key} {row.Revision} {row.ExpiresIn} {Convert.ToBase64String(row.Value.Span)}")];

    private IEnumerable<BackupRow> Rows() => _rows.Select(row =>
        new BackupRow(row.Key, new Revision(row.Value.Revision), row.Value.Value)
        {
            ExpiresIn = row.Value.ExpiresAt is { } at ? TimeSpan.FromMilliseconds(Math.Max(1, at - Time)) : null,
        });
}
