using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Exports;

/// <summary>To the node actor: answered with an <see cref="ExportAnswer"/>.</summary>
/// <param name="Cut">Null asks for the shard as it is now.</param>
/// <param name="IsAsIs">Asks for what this node's own stores and logs have, which needs no majority.</param>
internal sealed record ExportQuery(ShardId Shard, CutPlace? Cut = null, bool IsAsIs = false);

/// <summary>To the replica that keeps a shard for a cut: answered with an <see cref="ExportAnswer"/>.</summary>
internal sealed record CutExport(Guid Cut, ShardId Shard, ClusterId Cluster);

/// <summary>To a replica: answered with an <see cref="ExportAnswer"/>, Ready once a linearizable read is confirmed here.</summary>
/// <param name="IsAsIs">It is answered with an <see cref="AsIsOffer"/>, and needs no majority.</param>
internal sealed record ConfirmExport(ShardId Shard, ClusterId Cluster, bool IsAsIs = false);

/// <summary>To the node actor: answered with a <see cref="MetaAnswer"/>.</summary>
internal sealed record MetaQuery
{
    public static readonly MetaQuery Instance = new();
}

/// <param name="State">Null while this node knows none.</param>
internal sealed record MetaAnswer(MetaState? State);
