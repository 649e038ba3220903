using System.Collections.Immutable;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Objects;

namespace ShardedKv.Backups;

/// <summary>Adds one shard to a restore point.</summary>
/// <param name="Point">The id of the new point.</param>
/// <param name="Before">The shard in the previous point; null asks for a full copy.</param>
/// <param name="FullSince">A full copy that is older than this is made again.</param>
internal sealed record ShardBackup(string Point, PointShard? Before, DateTimeOffset FullSince)
{
    /// <param name="time">The shard's time in milliseconds.</param>
    /// <param name="rows">They are read twice if an earlier layer turns out to be damaged.</param>
    /// <exception cref="BackupException">The target has failed.</exception>
    public PointShard Write(
        BackupRepository repository, BackupHeader header, long time, IEnumerable<BackupRow> rows,
        CancellationToken cancellation)
    {
        // Every change to a shard's rows takes a revision.
        if (Before is { } same && !Layers.IsOld(same.Layers, FullSince)
            && (same.Revision, same.First, same.End) == (header.Revision.Value, header.Range.First, header.Range.End))
        {
            // An earlier version has not counted the keys.
            var counted = same.Keys ?? rows.Sum(row => (long)ObjectKeys.KeyCountOf(row.Key));
            return same with { Time = time, Keys = counted };
        }

        var (sum, keys) = (default(BackupSum), 0L);
        var below = Layers.BaseOfNext(Before?.Layers ?? [], FullSince);
        try
        {
            return WriteOn(below);
        }
        catch (BackupDamageException) when (!below.IsEmpty)
        {
            return WriteOn([]);
        }

        PointShard WriteOn(ImmutableArray<Layer> layers)
        {
            var shard = header.Shard.Value;
            var layer = repository.WriteLayer(header.Cluster.Value, Point, shard, layers, Rows(), cancellation);
            return new PointShard(
                shard, header.Range.First, header.Range.End, header.Revision.Value, time, sum.Rows, sum.Hash,
                layers.Add(layer))
            {
                Keys = keys,
            };
        }

        IEnumerable<LayerRow> Rows()
        {
            (sum, keys) = (default, 0);
            foreach (var row in rows)
            {
                sum = sum.With(row);
                keys += ObjectKeys.KeyCountOf(row.Key);
                yield return LayerRow.Of(row, time);
            }
        }
    }
}
