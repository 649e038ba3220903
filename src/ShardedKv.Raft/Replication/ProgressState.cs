namespace ShardedKv.Raft.Replication;

internal enum ProgressState
{
    /// <summary>Where the logs agree is not known; one append at a time, repeated after a heartbeat's answer.</summary>
    Probe = 0,

    /// <summary>The place where the logs agree is known; Next moves on when an append is sent, up to the window, without waiting for answers (thesis §10.2.1).</summary>
    Replicate = 1,

    /// <summary>The follower lacks what the leader's log no longer has; no entries until a snapshot is installed.</summary>
    Snapshot = 2,
}
