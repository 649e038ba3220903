namespace ShardedKv.Actors.Status;

/// <summary>Whether a node can serve requests now. Serving does not need a quorum that the node is not part of.</summary>
public abstract record NodeHealth
{
    private NodeHealth()
    {
    }

    /// <summary>The shard map is known and the region routes.</summary>
    public sealed record Serving : NodeHealth
    {
        /// <summary>What an operator has to see to soon, such as an expiring certificate. Null: nothing.</summary>
        public string? Warning { get; init; }
    }

    /// <param name="Reason">One sentence for an operator.</param>
    public sealed record NotServing(string Reason) : NodeHealth;
}
