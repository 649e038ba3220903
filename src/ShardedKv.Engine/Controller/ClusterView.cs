using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>A snapshot of the time and of what a node knows about its peers, taken before each input.</summary>
/// <param name="Reachable">The other nodes that are reachable now.</param>
/// <param name="Known">The other nodes to which this node has a link, whether it is up or not. Client nodes are not
/// included.</param>
/// <param name="Clients">The client nodes that are reachable now.</param>
/// <param name="Local">This node's replica of g0, or null if it has none.</param>
/// <param name="Bootstrap">This node's bootstrap record. Null until the node belongs to a cluster.</param>
internal sealed record ClusterView(
    MonotonicTime Now,
    IReadOnlyList<NodeName> Reachable,
    IReadOnlyCollection<NodeName> Known,
    IReadOnlyList<NodeName> Clients,
    MetaReplica? Local,
    BootstrapRecord? Bootstrap)
{
    /// <summary>The nodes that have said that they are about to stop. This node may be among them.</summary>
    public IReadOnlySet<NodeName> Stopping { get; init; } = ImmutableHashSet<NodeName>.Empty;

    /// <summary>The steps of the reachable nodes, without <see cref="LastPointStep.None"/>.</summary>
    public IReadOnlyDictionary<NodeName, LastPointStep> LastPoint { get; init; } =
        ImmutableDictionary<NodeName, LastPointStep>.Empty;
}
