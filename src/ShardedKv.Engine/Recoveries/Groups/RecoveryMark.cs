namespace ShardedKv.Engine.Recoveries;

/// <summary>What recoveries from a lost majority have done to a data group. They are known by rising numbers.</summary>
/// <param name="HaltedBy">The newest recovery that has halted the group; 0 if none has.</param>
/// <param name="ResumedBy">The newest that has resumed it.</param>
/// <param name="IsRolledBack">The group may have lost entries. It serves nothing until it is resumed, because its
/// shards may belong to other groups by now, and their revisions may have been given out already.</param>
internal readonly record struct RecoveryMark(long HaltedBy, long ResumedBy, bool IsRolledBack)
{
    /// <summary>A halted group keeps its configuration, its shards and its members, so that a recovery can rely on
    /// what it has seen of them.</summary>
    public bool IsHalted => HaltedBy > ResumedBy;
}
