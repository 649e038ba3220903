using System.Collections.Immutable;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Points;

/// <summary>The restore points in a target. The methods block, and throw <see cref="BackupException"/>.</summary>
/// <param name="key">Null if the points are not encrypted.</param>
internal sealed class BackupRepository(IBackupTarget target, BackupKey? key) : IDisposable
{
    public IBackupTarget Target => target;

    public string Address => target.Address;

    /// <summary>The URL with its options, which <see cref="Address"/> leaves out; null for a directory.</summary>
    public string? Url { get; init; }

    /// <summary>The target as the argument of a command that a message recommends.</summary>
    public string Argument => (Url ?? Address) is var text
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '/' or ':' or '.' or '_' or '-')
            ? text
            : $"\"{text}\"";

    public bool IsEncrypted => key is not null;

    /// <summary>Equal for two nodes that have the same target and key.</summary>
    public string Identity => key is null ? Address : $"{Address} with the key {Convert.ToHexStringLower(key.Id)}";

    /// <param name="cluster">Null lists the points of all clusters.</param>
    /// <returns>Cluster by cluster, and the oldest of each first.</returns>
    public List<PointName> Points(Guid? cluster, CancellationToken cancellation) =>
    [
        .. target.List(cluster is { } one ? PointName.ManifestsOf(one) : PointName.AllManifests, cancellation)
            .Select(file => PointName.Parse(file.Name) is { } point ? point with { Bytes = file.Bytes } : null)
            .OfType<PointName>()
            .Distinct()
            .GroupBy(point => point.Cluster, (_, points) => PointHistory.Order([.. points]))
            .OrderBy(points => points[^1].Id.Time)
            .SelectMany(points => points),
    ];

    public bool Exists(PointName point, CancellationToken cancellation) =>
        Points(point.Cluster, cancellation).Any(listed => listed.Id == point.Id);

    /// <summary>The stamp of a cluster's sign of life, as it is now.</summary>
    public string StampOf(Guid cluster, CancellationToken cancellation) =>
        LifeSign.StampOf(new LifeSigns(target, cluster, cancellation).ReadSign());

    public PointManifest ManifestOf(PointName point, CancellationToken cancellation)
    {
        var reader = new FrameReader(target, point.Manifest, point.Bytes, cancellation);
        try
        {
            var manifest = PointManifest.Decode(reader.Frames(key, isKeyProven: false).Last());
            return manifest.Configuration.Cluster == point.Cluster
                ? manifest
                : throw reader.Damage("it describes another cluster");
        }
        catch (CoreFormatException failure)
        {
            throw reader.Damage(failure.Message);
        }
    }

    /// <returns>The manifest, or a few words on why it is damaged or needs another key.</returns>
    public (PointManifest? Manifest, string? Fault) TryRead(PointName point, CancellationToken cancellation)
    {
        try
        {
            return (ManifestOf(point, cancellation), null);
        }
        catch (BackupException unreadable) when (unreadable is BackupKeyException or BackupDamageException)
        {
            return (null, unreadable is BackupKeyException key ? key.Fault : "is damaged");
        }
    }

    /// <summary>With this the point exists.</summary>
    public PointName Publish(PointName point, PointManifest manifest, CancellationToken cancellation)
    {
        using var file = Create(point.Manifest, cancellation);
        file.Add(manifest.Encode());
        return point with { Bytes = file.Commit() };
    }

    /// <summary>The rows of a shard at a point. After the last one, they are checked against the shard's sum.</summary>
    public IEnumerable<BackupRow> RowsOf(Guid cluster, PointShard shard, CancellationToken cancellation)
    {
        var sum = default(BackupSum);
        foreach (var stored in Merged(cluster, shard.Shard, shard.Layers, LayerPart.Rows, cancellation))
        {
            var row = stored.At(shard.Time);
            sum = sum.With(row);
            yield return row;
        }

        if (new BackupSum(shard.Rows, shard.Hash) is var expected && sum != expected)
        {
            var file = PointName.LayerFile(cluster, shard.Layers[^1].Point, shard.Shard, LayerPart.Rows);
            throw new BackupDamageException(
                $"{Address}/{file}", 0, $"the shard's layers add up to {sum}, and the manifest says {expected}");
        }
    }

    /// <summary>The layer at which <see cref="RowsOf"/> has failed, or the newest if no file is at fault.</summary>
    public Layer LayerAtFault(Guid cluster, PointShard shard, BackupException failure)
    {
        var file = (failure as BackupDamageException)?.File ?? (failure as BackupTargetException)?.File;
        return shard.Layers.LastOrDefault(
            layer => file == $"{Address}/{PointName.LayerFile(cluster, layer.Point, shard.Shard, LayerPart.Rows)}",
            shard.Layers[^1]);
    }

    /// <summary>The keys of a shard at a point, from the files that a restore does not need.</summary>
    public IEnumerable<Key> KeysOf(Guid cluster, PointShard shard, CancellationToken cancellation) =>
        Merged(cluster, shard.Shard, shard.Layers, LayerPart.Keys, cancellation).Select(row => row.Key);

    /// <summary>Writes the difference between a shard's rows and some of its earlier layers as a new layer.</summary>
    /// <param name="below">No layers for a full copy.</param>
    /// <returns>Null if there are layers below, and no difference.</returns>
    public Layer? WriteLayer(
        Guid cluster, string point, int shard, ImmutableArray<Layer> below, IEnumerable<LayerRow> rows,
        CancellationToken cancellation)
    {
        using var changes =
            Layers.Changes(Merged(cluster, shard, below, LayerPart.Keys, cancellation), rows).GetEnumerator();
        var hasChange = changes.MoveNext();
        if (!hasChange && !below.IsEmpty)
        {
            return null;
        }

        using var values = Create(PointName.LayerFile(cluster, point, shard, LayerPart.Rows), cancellation);
        using var keys = Create(PointName.LayerFile(cluster, point, shard, LayerPart.Keys), cancellation);
        for (; hasChange; hasChange = changes.MoveNext())
        {
            values.Add(changes.Current);
            keys.Add(changes.Current.Fingerprint());
        }

        return new Layer(point, values.Commit(), keys.Commit());
    }

    /// <summary>Checks the layers that one point has written with a single listing.</summary>
    /// <returns>Those whose rows are missing or have another size.</returns>
    public List<DamagedLayer> FindMissing(PointManifest manifest, string point, CancellationToken cancellation)
    {
        var cluster = manifest.Configuration.Cluster;
        var files = target.List(PointName.LayersOf(cluster, point), cancellation).ToHashSet();
        return
        [
            .. from shard in manifest.Shards
               from layer in shard.Layers
               let name = PointName.LayerFile(cluster, point, shard.Shard, LayerPart.Rows)
               where layer.Point == point && !files.Contains(new TargetFile(name, layer.RowsBytes))
               select new DamagedLayer(shard.Shard, point),
        ];
    }

    public void Dispose() => target.Dispose();

    private FrameWriter Create(string file, CancellationToken cancellation) =>
        new(target.Create(file, cancellation), FrameSeal.ForNewFile(file, key));

    private IEnumerable<LayerRow> Merged(
        Guid cluster, int shard, ImmutableArray<Layer> layers, LayerPart part, CancellationToken cancellation) =>
        Layers.Merge(layers.Select(layer => RowsIn(new FrameReader(
            target, PointName.LayerFile(cluster, layer.Point, shard, part), layer.BytesOf(part), cancellation)
        {
            IsDispensable = part == LayerPart.Keys,
        })));

    private IEnumerable<LayerRow> RowsIn(FrameReader file) => file.Frames(key, isKeyProven: true).SelectMany(frame =>
    {
        try
        {
            return LayerRow.DecodeBlock(frame);
        }
        catch (CoreFormatException failure)
        {
            throw file.Damage(failure.Message);
        }
    });
}
