using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Meta;

/// <param name="Incarnation">With another one the name is free.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DrainedNode(NodeName Name, IncarnationId Incarnation);
