namespace ShardedKv.Raft.Memberships;

/// <summary>The reason why a membership change cannot start yet.</summary>
internal enum MembershipWait
{
    /// <summary>
    /// The leader has not yet committed an entry of its own term. Without that rule, disjoint majorities could decide
    /// two different changes.
    /// </summary>
    OwnTermCommit = 1,

    /// <summary>The previous change has not finished. Only one change runs at a time.</summary>
    ChangeUnderWay = 2,

    /// <summary>A leadership transfer is in progress.</summary>
    Transfer = 3,
}
