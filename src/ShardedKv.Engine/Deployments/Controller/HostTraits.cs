using ShardedKv.Core.Groups;

namespace ShardedKv.Engine.Deployments;

/// <summary>What a node knows about the coming and going of its own host.</summary>
internal sealed record HostTraits
{
    /// <summary>The node has never been ready with this data directory.</summary>
    public bool IsNew { get; init; }

    /// <summary>The data directory belonged to a cluster when the process started.</summary>
    public bool IsRestarted { get; init; }

    /// <summary>The highest feature level that the node's version supports.</summary>
    public int FeatureLevel { get; init; } = FeatureLevels.Known;

    /// <summary>How long the node had waited for that level before it restarted. Null if it had not.</summary>
    public TimeSpan? SavedLevelWait { get; init; }

    /// <summary>The host and its disk do not come back after a stop.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>How long after the start of its shutdown the node stays for the sake of its replicas.</summary>
    public TimeSpan HandOverMax { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>A node that has joined lately succeeds one that has been away for so long. A restart is quicker.
    /// </summary>
    public TimeSpan RestartMax { get; init; } = TimeSpan.FromSeconds(30);
}
