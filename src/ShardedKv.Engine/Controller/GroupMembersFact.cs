using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>What a group's leader tells of its members. Old news delay a step and break nothing.</summary>
/// <param name="Members">Committed, and not joint.</param>
/// <param name="PlacementVersion">Of the placement that the leader follows.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupMembersFact(ReplicaId Leader, Membership Members, long PlacementVersion);
