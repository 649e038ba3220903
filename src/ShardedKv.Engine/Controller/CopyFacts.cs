using ShardedKv.Core.Controller;

namespace ShardedKv.Engine.Controller;

/// <summary>What a group's leader says of a shard that it copies.</summary>
/// <param name="Bytes">Fetched since it leads.</param>
/// <param name="Headway">Changes whenever the copy gets further than it has been before.</param>
internal readonly record struct CopyFacts(PreCopy Copy, long Bytes, long Headway);
