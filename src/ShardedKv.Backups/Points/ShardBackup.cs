using System.Collections.Immutable;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Points;

/// <summary>Adds one shard to a restore point.</summary>
/// <param name="Point">The id of the new point.</param>
/// <param name="Before">The shard in the previous point; null asks for a full copy.</param>
internal sealed record ShardBackup(string Point, PointShard? Before)
{
    /// <param name="time">The shard's time in milliseconds.</param>
    /// <param name="stateHash">As <see cref="PointShard.StateHash"/>. Without it, the rows are always compared.</param>
    /// <param name="rows">They are read twice if an earlier layer is damaged or cannot be read.</param>
    /// <exception cref="BackupException">The target has failed.</exception>
    public PointShard Write(
        BackupRepository repository, BackupHeader header, long time, ulong? stateHash, IEnumerable<BackupRow> rows,
        CancellationToken cancellation)
    {
        var before = Before;

        // The revision alone would not do: after a rollback of the disks, other writes get the same revisions.
        // An empty shard has no hash.
        if (before is { Keys: not null }
            && (before.StateHash, before.Revision, before.First, before.End)
                == (stateHash, header.Revision.Value, header.Range.First, header.Range.End)
            && (stateHash is not null || (before.Rows == 0 && !rows.Any())))
        {
            return before with { Time = time };
        }

        var (sum, keys) = (default(BackupSum), 0L);
        var below = Layers.BaseOfNext(before?.Layers ?? []);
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
                layer is null ? layers : layers.Add(layer))
            {
                Keys = keys,
                StateHash = stateHash,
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
