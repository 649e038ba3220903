namespace ShardedKv.Raft;

/// <summary>
/// The role that a replica currently has in its group (Raft §5.1). A learner has the role of a follower.
/// </summary>
internal enum ReplicaRole
{
    Follower = 0,
    Candidate = 1,
    Leader = 2,

    /// <summary>The replica is asking for pre-votes, to learn whether it could win an election (thesis §9.6).</summary>
    PreCandidate = 3,
}
