namespace ShardedKv.Raft;

/// <summary>What a change of members waits for.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MembershipWait
{
    /// <summary>An entry of the leader's own term to commit. Without it two changes could be decided by disjoint majorities.</summary>
    OwnTermCommit = 1,

    /// <summary>The change before it: one at a time.</summary>
    ChangeUnderWay = 2,

    /// <summary>The leadership that is being transferred.</summary>
    Transfer = 3,
}
