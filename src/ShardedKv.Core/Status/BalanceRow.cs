namespace ShardedKv.Actors.Status;

/// <summary>What the balancer, which moves leaders and shards to even out load and size, is doing.</summary>
public sealed class BalanceRow
{
    /// <summary>A sentence that says what it is doing, or why it does nothing.</summary>
    public required string State { get; init; }

    /// <summary>Its latest moves, the newest first. A move of a leader is forgotten when the node that
    /// made it stops.</summary>
    public required IReadOnlyList<BalanceMoveRow> Moves { get; init; }
}

/// <summary>One move that the balancer has begun.</summary>
public sealed class BalanceMoveRow
{
    /// <summary>When it began, by the clock of the meta group's leader; null if that node has stopped since.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>A sentence that says what moves and why.</summary>
    public required string Reason { get; init; }
}
