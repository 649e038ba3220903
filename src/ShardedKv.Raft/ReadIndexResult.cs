namespace ShardedKv.Raft;

/// <summary>What became of a read at this replica's door.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record ReadIndexResult
{
    private ReadIndexResult()
    {
    }

    /// <summary>The token comes back once, in <see cref="Ready.ReadStates"/> or <see cref="Ready.FailedReads"/>.</summary>
    public sealed record Accepted : ReadIndexResult
    {
        internal static Accepted Instance { get; } = new();
    }

    /// <param name="Hint">The leader of the current term; null when not known.</param>
    public sealed record NotLeader(ReplicaId? Hint) : ReadIndexResult;

    /// <summary>Too many reads wait. May be asked again later.</summary>
    public sealed record Busy : ReadIndexResult
    {
        internal static Busy Instance { get; } = new();
    }
}
