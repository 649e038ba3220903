namespace ShardedKv.Simulation.Scenarios;

/// <summary>What happens in a world whose operator deploys hosts as if they had no state.</summary>
/// <param name="Founders">The nodes that run at first. Each has a replica of the meta group.</param>
/// <param name="Steps">How many things the operator does. A whole rollout is one of them.</param>
/// <param name="AreTemporary">Whether the nodes hand over their replicas when they stop.</param>
/// <param name="HandOverMax">As in the nodes' settings. A node that takes a second longer to stop is killed.</param>
/// <param name="FoundedAt">The feature level at which the cluster begins, or null for the newest. At the last release's
/// level, the founders run that release. Below it, they were all stopped and upgraded.</param>
internal sealed record DeploymentProfile(
    int Founders, int Steps, bool AreTemporary, TimeSpan HandOverMax, int? FoundedAt)
{
    /// <summary>The cluster has one to four hosts, and the operator scales it in to fewer than a group has replicas.
    /// </summary>
    public bool IsSmall { get; init; }
}
