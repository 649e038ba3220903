namespace ShardedKv.Raft.Transfer;

/// <summary>
/// The result of <see cref="Replica.TransferLeadership"/>. A transfer that has started may still fail.
/// </summary>
internal abstract record TransferResult
{
    private TransferResult()
    {
    }

    /// <summary>
    /// The transfer has started. Proposals get <see cref="ProposeResult.Busy"/> until it ends, which takes at most the
    /// longest election timeout.
    /// </summary>
    public sealed record Started : TransferResult
    {
        internal static Started Instance { get; } = new();
    }

    /// <summary>This replica is not the leader.</summary>
    /// <param name="Hint">The leader of the current term, or null if it is unknown.</param>
    public sealed record NotLeader(ReplicaId? Hint) : TransferResult;

    /// <summary>Another transfer is in progress, or the target has not replied for two heartbeat intervals.</summary>
    public sealed record Busy : TransferResult
    {
        internal static Busy Instance { get; } = new();
    }

    /// <summary>The target is already the leader, or is not a voter.</summary>
    public sealed record Impossible : TransferResult
    {
        internal static Impossible Instance { get; } = new();
    }
}
