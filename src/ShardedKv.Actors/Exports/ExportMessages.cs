using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Exports;

/// <summary>To the node actor: answered with an <see cref="ExportAnswer"/>.</summary>
/// <param name="Cut">Null asks for the shard as it is now.</param>
internal sealed record ExportQuery(ShardId Shard, CutPlace? Cut = null);

/// <summary>To the replica that keeps a shard for a cut: answered with an <see cref="ExportAnswer"/>.</summary>
internal sealed record CutExport(Guid Cut, ShardId Shard, ClusterId Cluster);

/// <summary>To a replica: answered with an <see cref="ExportAnswer"/>, Ready once a linearizable read is confirmed here.</summary>
internal sealed record ConfirmExport(ShardId Shard, ClusterId Cluster);

/// <summary>To the node actor: answered with a <see cref="MetaAnswer"/>.</summary>
internal sealed record MetaQuery
{
    public static readonly MetaQuery Instance = new();
}

/// <param name="State">Null while this node knows none.</param>
internal sealed record MetaAnswer(MetaState? State);
