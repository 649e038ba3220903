using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Bootstrap;

/// <summary>A process that calls itself a node: with which data directory, and where it listens. A copied directory has the same incarnation.</summary>
public sealed record NameClaim(IncarnationId Incarnation, string Address);
