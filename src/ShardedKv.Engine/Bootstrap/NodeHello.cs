using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Bootstrap;

/// <summary>What a node says of itself when it meets another, again and again.</summary>
/// <param name="Cluster">Null while the node is fresh.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeHello(NodeRecord Node, ClusterId? Cluster)
{
    /// <summary>The node's settings ask that a cluster which it helps to found begins with a restore.</summary>
    internal bool RestoresOnStart { get; init; }
}
