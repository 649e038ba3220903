using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Placements;

/// <summary>Where a shard lives.</summary>
/// <param name="Leader">Null while nobody is known to lead the group.</param>
public sealed record ShardPlace(ShardId Shard, GroupId Group, KvLeader? Leader);
