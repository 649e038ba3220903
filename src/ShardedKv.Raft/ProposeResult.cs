namespace ShardedKv.Raft;

/// <summary>What became of a proposal at this replica's door. Accepted is no promise that it commits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record ProposeResult
{
    private ProposeResult()
    {
    }

    /// <summary>In the leader's log. It is committed if <see cref="Ready.Committed"/> brings this very position.</summary>
    public sealed record Accepted(LogPosition Position) : ProposeResult;

    /// <summary>Nothing was done.</summary>
    /// <param name="Hint">The leader of the current term; null when not known.</param>
    public sealed record NotLeader(ReplicaId? Hint) : ProposeResult;

    /// <summary>Nothing was done: too many uncommitted bytes, or leadership is being transferred. May be sent again later.</summary>
    public sealed record Busy : ProposeResult
    {
        internal static Busy Instance { get; } = new();
    }
}
