using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Controller;

/// <summary>Holds a group's membership as its leader reports it. A stale report only delays a step.</summary>
/// <param name="Members">A committed membership that is not joint.</param>
/// <param name="PlacementVersion">The version of the placement that the leader is applying.</param>
internal sealed record GroupMembersFact(ReplicaId Leader, Membership Members, long PlacementVersion);
