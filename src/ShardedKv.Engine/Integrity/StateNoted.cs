using ShardedKv.Core.Integrity;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>A replica's store right after one entry, as it is told to the nodes of its group.</summary>
internal sealed record StateNoted(GroupId Group, ReplicaId Replica, StateCheckpoint Checkpoint);
