namespace ShardedKv.Raft.Replication;

/// <summary>The mode in which a leader replicates its log to one follower.</summary>
internal enum ProgressState
{
    /// <summary>
    /// The leader does not know up to where the logs match. It sends one append at a time, and repeats it after the
    /// follower answers a heartbeat.
    /// </summary>
    Probe = 0,

    /// <summary>
    /// The leader knows up to where the logs match. It pipelines appends without waiting for replies, up to the limits
    /// of <see cref="InFlight"/> (thesis §10.2.1).
    /// </summary>
    Replicate = 1,

    /// <summary>
    /// The follower needs entries that the leader has compacted. It gets no entries until it has installed a snapshot.
    /// </summary>
    Snapshot = 2,
}
