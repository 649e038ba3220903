using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Placements;

/// <summary>The location of one shard.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Group">The group that owns the shard.</param>
/// <param name="Leader">The group's leader, or null if none is known.</param>
public sealed record ShardPlace(ShardId Shard, GroupId Group, KvLeader? Leader);
