using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>A replica's checkpoint, as it is reported to the nodes that host its group.</summary>
internal sealed record CheckpointReport(GroupId Group, ReplicaId Replica, StateCheckpoint Checkpoint);
