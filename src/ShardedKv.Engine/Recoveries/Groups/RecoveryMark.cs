namespace ShardedKv.Engine.Recoveries;

/// <summary>Records what recoveries from a lost majority have done to a data group. Recoveries are identified by
/// increasing numbers.</summary>
/// <param name="HaltedBy">The number of the newest recovery that has halted the group, or 0 if none has.</param>
/// <param name="ResumedBy">The number of the newest recovery that has resumed the group, or 0 if none has.</param>
/// <param name="IsRolledBack">True if the group may have lost log entries. It serves nothing until it is resumed,
/// because its shards may belong to other groups by now, and their next revisions may already have been used.</param>
internal readonly record struct RecoveryMark(long HaltedBy, long ResumedBy, bool IsRolledBack)
{
    /// <summary>A halted group keeps its configuration, its shards and its members, so that a recovery can rely on
    /// what it has seen of them.</summary>
    public bool IsHalted => HaltedBy > ResumedBy;
}
