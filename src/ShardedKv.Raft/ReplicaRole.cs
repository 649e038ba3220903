namespace ShardedKv.Raft;

[EditorBrowsable(EditorBrowsableState.Never)]
public enum ReplicaRole
{
    Follower = 0,
    Candidate = 1,
    Leader = 2,

    /// <summary>Asks whether it would be elected (thesis §9.6).</summary>
    PreCandidate = 3,
}
