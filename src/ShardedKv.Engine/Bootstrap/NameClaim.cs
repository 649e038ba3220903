using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Bootstrap;

/// <summary>A process that calls itself a node: with which data directory, and where it listens. A copied directory has the same incarnation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NameClaim(IncarnationId Incarnation, string Address);
