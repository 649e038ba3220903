using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Describes the replication progress of a replica on a read-only node.</summary>
/// <param name="Committed">The last entry that is both committed and durable here; see
/// <see cref="Replica.DurableCommit"/>.</param>
/// <param name="IsJoining">Whether the replica has yet to apply the entry that made it a member.</param>
/// <param name="LacksEntries">Whether a leader has reported entries as committed that have not arrived.</param>
internal readonly record struct ReadOnlyReplicaProgress(LogPosition Committed, bool IsJoining, bool LacksEntries);
