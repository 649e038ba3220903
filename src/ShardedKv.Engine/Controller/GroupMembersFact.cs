using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>Holds a group's membership as its leader reports it. A stale report only delays a step.</summary>
/// <param name="Members">A committed membership that is not joint.</param>
/// <param name="PlacementVersion">The version of the placement that the leader is applying.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupMembersFact(ReplicaId Leader, Membership Members, long PlacementVersion);
