using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Identifies the background copy of a shard to the group that will own it in the planned configuration with
/// this number.</summary>
internal readonly record struct PreCopy(ShardId Shard, ConfigNumber Number, GroupId To);
