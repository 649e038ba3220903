using System.Collections.Immutable;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>What a node sees around it when something happens.</summary>
/// <param name="There">The other nodes that can be heard.</param>
/// <param name="Known">Other nodes with which it has a link, up or not. Clients are not among them.</param>
/// <param name="Clients">Nodes without replicas that can be heard.</param>
/// <param name="Local">This node's replica of g0; null: it has none.</param>
/// <param name="Bootstrap">The record that this node keeps; null: it belongs to no cluster yet.</param>
internal sealed record ClusterView(
    MonotonicTime Now, IReadOnlyList<NodeName> There, IReadOnlyCollection<NodeName> Known, IReadOnlyList<NodeName> Clients, MetaReplica? Local, BootstrapRecord? Bootstrap)
{
    /// <summary>The nodes that have said that they are about to stop. This node may be among them.</summary>
    public IReadOnlySet<NodeName> Stopping { get; init; } = ImmutableHashSet<NodeName>.Empty;
}
