using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>The description of itself that a node sends to its peers, repeatedly.</summary>
/// <param name="Cluster">The node's cluster, or null if it does not belong to one yet.</param>
internal sealed record NodeHello(NodeRecord Node, ClusterId? Cluster)
{
    /// <summary>The node's settings ask that a cluster which it helps to found begins with a restore.</summary>
    internal bool RestoresOnStart { get; init; }
}
