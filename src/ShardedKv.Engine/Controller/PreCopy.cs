using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>Identifies the background copy of a shard to the group that will own it in the planned configuration with
/// this number.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PreCopy(ShardId Shard, ConfigNumber Number, GroupId To);
