using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Meta;

/// <summary>Identifies a node that has been removed from the cluster.</summary>
/// <param name="Incarnation">The node's data directory at that time. The name may join again with another one.</param>
internal sealed record DrainedNode(NodeName Name, DirectoryId Incarnation);
