using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>How far a replica on a read-only node has come.</summary>
/// <param name="Committed">As <see cref="Replica.DurableCommit"/>.</param>
/// <param name="IsJoining">As <see cref="Replica.IsJoining"/>.</param>
/// <param name="LacksEntries">A leader has reported entries as committed that have not arrived.</param>
internal readonly record struct CopyStanding(LogPosition Committed, bool IsJoining, bool LacksEntries);
