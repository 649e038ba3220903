using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>A shard that is copied ahead to the group that a plan of this number gives it to.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PreCopy(ShardId Shard, ConfigNumber Number, GroupId To);
