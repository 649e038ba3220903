using System.Collections.Immutable;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Formats;

namespace ShardedKv.Backups;

/// <summary>The restore points in a target. The methods block, and throw <see cref="BackupException"/>.</summary>
/// <param name="key">Null if the points are not encrypted.</param>
internal sealed class BackupRepository(IBackupTarget target, BackupKey? key) : IDisposable
{
    public string Address => target.Address;

    /// <summary>Equal for two nodes that have the same target and key.</summary>
    public string Identity => key is null ? Address : $"{Address} with the key {Convert.ToHexStringLower(key.Id)}";

    /// <param name="cluster">Null lists the points of all clusters.</param>
    /// <returns>The oldest first.</returns>
    public List<PointName> Points(Guid? cluster, CancellationToken cancellation) =>
    [
        .. target.List(cluster is { } one ? PointName.ManifestsOf(one) : PointName.AllManifests, cancellation)
            .Select(PointName.Parse)
            .OfType<PointName>()
            .OrderBy(point => point.Id.Time),
    ];

    public PointManifest ManifestOf(PointName point, CancellationToken cancellation)
    {
        var size = target.SizeOf(point.Manifest, cancellation) ?? 0;
        var reader = new FrameReader(target, point.Manifest, size, cancellation);
        try
        {
            var manifest = PointManifest.Decode(reader.Frames(key).Last());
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

    /// <summary>A point whose manifest cannot be read is described too, because its name tells its time.</summary>
    public BackupInfo Describe(PointName point, CancellationToken cancellation)
    {
        var (manifest, fault) = TryRead(point, cancellation);
        return new BackupInfo(
            point.Id.ToString(), point.Id.Time, point.Cluster, manifest?.Keys, manifest?.BytesAddedBy(point.Id), fault);
    }

    /// <summary>With this the point exists.</summary>
    public void Publish(PointName point, PointManifest manifest, CancellationToken cancellation)
    {
        using var file = Create(point.Manifest, cancellation);
        file.Add(manifest.Encode());
        file.Commit();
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

    /// <summary>Writes the difference between a shard's rows and some of its earlier layers as a new layer.</summary>
    /// <param name="below">No layers for a full copy.</param>
    public Layer WriteLayer(
        Guid cluster, string point, int shard, ImmutableArray<Layer> below, IEnumerable<LayerRow> rows,
        CancellationToken cancellation)
    {
        using var values = Create(PointName.LayerFile(cluster, point, shard, LayerPart.Rows), cancellation);
        using var keys = Create(PointName.LayerFile(cluster, point, shard, LayerPart.Keys), cancellation);
        foreach (var row in Layers.Changes(Merged(cluster, shard, below, LayerPart.Keys, cancellation), rows))
        {
            values.Add(row);
            keys.Add(row.Fingerprint());
        }

        return new Layer(point, values.Commit(), keys.Commit());
    }

    /// <returns>The name of a file with rows of the shard that is missing or has another size; null if there is none.
    /// </returns>
    public string? FindMissing(Guid cluster, PointShard shard, CancellationToken cancellation) => (
        from layer in shard.Layers
        let file = PointName.LayerFile(cluster, layer.Point, shard.Shard, LayerPart.Rows)
        where target.SizeOf(file, cancellation) != layer.RowsBytes
        select $"{Address}/{file}").FirstOrDefault();

    /// <summary>Deletes the layers of a point that has no manifest.</summary>
    public void Discard(Guid cluster, PointId point, CancellationToken cancellation) =>
        Delete(target.List(PointName.LayersOf(cluster, point.ToString()), cancellation), cancellation);

    /// <summary>Deletes expired points, and then the layers that nothing needs. It may be interrupted anywhere.
    /// </summary>
    public void Prune(Guid cluster, Retention retention, CancellationToken cancellation)
    {
        Delete(retention.Expired.Select(point => point.Manifest), cancellation);
        var needed = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            // A point without a parent has only its own layers.
            foreach (var root in retention.Roots.Where(root => root.Parent is not null))
            {
                needed.UnionWith(ManifestOf(root, cancellation).Files());
            }
        }
        catch (BackupKeyException)
        {
            // The key was changed. What the points of the earlier key need is not known, so it stays until they expire.
            return;
        }

        Delete(
            target.List(PointName.LayersOf(cluster), cancellation)
                .Where(file => PointName.WriterOf(file) is not null)
                .TakeWhile(file => PointName.WriterOf(file)?.Time < retention.Oldest)
                .Where(file => !needed.Contains(file)),
            cancellation);
    }

    public void Dispose() => target.Dispose();

    private void Delete(IEnumerable<string> files, CancellationToken cancellation)
    {
        foreach (var file in files)
        {
            cancellation.ThrowIfCancellationRequested();
            target.Delete(file, cancellation);
        }
    }

    private FrameWriter Create(string file, CancellationToken cancellation) =>
        new(target.Create(file, cancellation), FrameSeal.ForNewFile(file, key));

    private IEnumerable<LayerRow> Merged(
        Guid cluster, int shard, ImmutableArray<Layer> layers, LayerPart part, CancellationToken cancellation) =>
        Layers.Merge(layers.Select(layer => RowsIn(new FrameReader(
            target, PointName.LayerFile(cluster, layer.Point, shard, part), layer.BytesOf(part), cancellation))));

    private IEnumerable<LayerRow> RowsIn(FrameReader file) => file.Frames(key).SelectMany(frame =>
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
