namespace ShardedKv.Engine.HandOff;

/// <summary>The reasons for which a source refuses a target's request. The numbers are part of the wire
/// format.</summary>
internal enum PullRefusal
{
    /// <summary>The source has not reached the configuration before the move, has not yet received the shard itself, or
    /// has not applied its log up to the requested position.</summary>
    NotReady = 1,

    /// <summary>The source has no such generation, so the hand-off has ended or never existed.</summary>
    NotHere = 2,

    /// <summary>The source's log no longer has the requested entries, so the copy must restart.</summary>
    Compacted = 3,

    /// <summary>The replica is not the leader, so the target must ask another one.</summary>
    NotLeader = 4,
}
