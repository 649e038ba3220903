namespace ShardedKv.Core.Life;

[EditorBrowsable(EditorBrowsableState.Never)]
public enum RefusalKind
{
    /// <summary>Nothing was done.</summary>
    NotLeader = 1,

    /// <summary>A bound is reached; nothing was done.</summary>
    Busy = 2,

    /// <summary>The proposal was in a log and its fate is open: an entry that was cut here may stand elsewhere and be committed by
    /// a later leader (Raft figure 8). Only the same session and sequence make it safe to send again.</summary>
    LeadershipLost = 3,

    /// <summary>A bounded read: nothing here is as fresh as was asked for, and a fresher index could not be had.</summary>
    TooStale = 4,
}
