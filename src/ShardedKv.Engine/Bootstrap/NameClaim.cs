using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Identifies a process that claims a node's name, by its data directory and its address. A copy of a data directory
/// has the same incarnation as the original.
/// </summary>
internal sealed record NameClaim(DirectoryId Incarnation, string Address);
