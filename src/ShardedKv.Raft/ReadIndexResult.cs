namespace ShardedKv.Raft;

/// <summary>The result of <see cref="Replica.ReadIndex"/> or <see cref="Replica.ForwardReadIndex"/>.</summary>
internal abstract record ReadIndexResult
{
    private ReadIndexResult()
    {
    }

    /// <summary>
    /// The read is pending. Its token will appear exactly once, in <see cref="Ready.ReadStates"/> or in
    /// <see cref="Ready.FailedReads"/>.
    /// </summary>
    public sealed record Accepted : ReadIndexResult
    {
        internal static Accepted Instance { get; } = new();
    }

    /// <summary>This replica is not the leader, and has not forwarded the read.</summary>
    /// <param name="Hint">The leader of the current term, or null if it is unknown.</param>
    public sealed record NotLeader(ReplicaId? Hint) : ReadIndexResult;

    /// <summary>Too many reads are pending. The caller may retry later.</summary>
    public sealed record Busy : ReadIndexResult
    {
        internal static Busy Instance { get; } = new();
    }
}
