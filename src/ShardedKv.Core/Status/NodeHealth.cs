namespace ShardedKv.Actors.Status;

/// <summary>
/// Whether a node can serve requests now: <see cref="Serving"/> or <see cref="NotServing"/>. It does not depend on the
/// quorum of groups in which the node has no replica.
/// </summary>
public abstract record NodeHealth
{
    private NodeHealth()
    {
    }

    /// <summary>The node knows the shard map and is routing requests.</summary>
    public sealed record Serving : NodeHealth
    {
        /// <summary>
        /// A problem that an operator should fix soon, such as an expiring certificate or a group that cannot lose
        /// another node. It is null if there is none.
        /// </summary>
        public string? Warning { get; init; }

        /// <summary>
        /// Says which nodes cannot reach each other directly and who relays for them, and which nodes this one does not
        /// reach. It is null if all links work. It is no reason to halt a rollout: if a group could not lose a node
        /// because of it, <see cref="Warning"/> says so.
        /// </summary>
        public string? LinkWarning { get; init; }

        /// <summary>The node is read-only and has lost some group's leader. <see cref="Warning"/> says which.</summary>
        internal bool IsCutOff { get; init; }
    }

    /// <summary>The node cannot serve requests now.</summary>
    /// <param name="Reason">An explanation for an operator.</param>
    public sealed record NotServing(string Reason) : NodeHealth
    {
        /// <summary>The node has begun to shut down. It is left out when answers are compared.</summary>
        internal bool IsStopping { get; init; }

        public bool Equals(NotServing? other) => other is not null && Reason == other.Reason;

        public override int GetHashCode() => HashCode.Combine(Reason);
    }
}
