using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Core.Nodes;

/// <summary>A replica's life has ended, and why.</summary>
internal sealed record ReplicaStopped(GroupId Group, ReplicaId Replica, LifeEnd End, string Reason);
