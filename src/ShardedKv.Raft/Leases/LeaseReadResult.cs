namespace ShardedKv.Raft.Leases;

/// <summary>The result of <see cref="Replica.LeaseRead"/>.</summary>
internal abstract record LeaseReadResult
{
    private LeaseReadResult()
    {
    }

    /// <summary>
    /// The leader holds a lease. The read is linearizable if it uses a state that has applied at least
    /// <paramref name="Index"/>, and if <see cref="Replica.HoldsLease"/> returns true for <paramref name="Term"/> after
    /// the value was read.
    /// </summary>
    public sealed record Held(LogIndex Index, Term Term) : LeaseReadResult;

    /// <summary>
    /// The leader cannot use a lease now. The caller can fall back to <see cref="Replica.ReadIndex"/>.
    /// </summary>
    public sealed record NotHeld : LeaseReadResult
    {
        internal static NotHeld Instance { get; } = new();
    }

    /// <summary>This replica is not the leader.</summary>
    /// <param name="Hint">The leader of the current term, or null if it is unknown.</param>
    public sealed record NotLeader(ReplicaId? Hint) : LeaseReadResult;
}
