namespace ShardedKv.Engine.Drivers;

/// <summary>The reason why a replica refused a proposal or a read.</summary>
internal enum RefusalKind
{
    /// <summary>The replica does not lead. The request had no effect.</summary>
    NotLeader = 1,

    /// <summary>A limit has been reached. The request had no effect.</summary>
    Busy = 2,

    /// <summary>The replica lost its leadership or stopped before it could answer. A proposal's outcome is then
    /// unknown: an entry that was truncated here may survive elsewhere and be committed by a later leader (Raft figure
    /// 8). It is only safe to retry with the same session and sequence number.</summary>
    LeadershipLost = 3,

    /// <summary>The store is not fresh enough for a bounded read, and the replica could not get a newer read
    /// index.</summary>
    TooStale = 4,
}
