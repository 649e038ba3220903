namespace ShardedKv.Raft;

/// <summary>The result of <see cref="Replica.Propose"/>. An accepted proposal may still fail to commit.</summary>
internal abstract record ProposeResult
{
    private ProposeResult()
    {
    }

    /// <summary>
    /// The entry is in the leader's log. It is committed if <see cref="Ready.Committed"/> later contains an entry with
    /// the same index and term.
    /// </summary>
    public sealed record Accepted(LogPosition Position) : ProposeResult;

    /// <summary>This replica is not the leader, and appended nothing.</summary>
    /// <param name="Hint">The leader of the current term, or null if it is unknown.</param>
    public sealed record NotLeader(ReplicaId? Hint) : ProposeResult;

    /// <summary>
    /// The leader appended nothing, because it has too many uncommitted bytes or is transferring leadership. The caller
    /// may retry later.
    /// </summary>
    public sealed record Busy : ProposeResult
    {
        internal static Busy Instance { get; } = new();
    }
}
