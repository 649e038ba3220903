using ShardedKv.Actors.Exports;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Door;

/// <summary>A door that takes <see cref="TakeCut"/>, and exports the shards of a cut.</summary>
internal interface IExportsCuts
{
    Task<ExportAnswer> ExportAsync(ShardId shard, CutPlace? cut, TimeSpan deadline);

    /// <summary>Exports what the node's own store has of a shard, without a majority.</summary>
    Task<ExportAnswer> ExportAsIsAsync(ShardId shard, TimeSpan deadline);
}
