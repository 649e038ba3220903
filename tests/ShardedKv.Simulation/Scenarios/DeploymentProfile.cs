namespace ShardedKv.Simulation.Scenarios;

/// <summary>What happens in a world whose operator deploys hosts as if they had no state.</summary>
/// <param name="Founders">The nodes that run at first. Each has a replica of the meta group.</param>
/// <param name="Steps">How many things the operator does. A whole rollout is one of them.</param>
/// <param name="AreTemporary">Whether the nodes hand over their replicas when they stop.</param>
/// <param name="HandOverMax">As in the nodes' settings. A node that takes a second longer to stop is killed.</param>
/// <param name="BeginsWithOldRelease">Whether the founders have the feature level of the release 796674c5, which knows
/// nothing of deployments.</param>
internal sealed record DeploymentProfile(
    int Founders, int Steps, bool AreTemporary, TimeSpan HandOverMax, bool BeginsWithOldRelease)
{
    /// <summary>The cluster has one to four hosts, and the operator scales it in to fewer than a group has replicas.
    /// </summary>
    public bool IsSmall { get; init; }
}
