using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Describes how a node's host was started and how it will stop, for the readiness and shutdown logic.
/// </summary>
internal sealed record HostTraits
{
    /// <summary>True if the node has never been ready with this data directory.</summary>
    public bool IsNew { get; init; }

    /// <summary>True if the data directory already belonged to a cluster when the process started.</summary>
    public bool IsRestarted { get; init; }

    /// <summary>The highest feature level that the node's version supports.</summary>
    public int FeatureLevel { get; init; } = FeatureLevels.Known;

    /// <summary>How long the node had waited for that level before it restarted. Null if it had not.</summary>
    public TimeSpan? SavedLevelWait { get; init; }

    /// <summary>True if the host and its disk do not come back after a stop.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>The longest time that a stopping node waits for its replicas to be replaced.</summary>
    public TimeSpan HandOverMax { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>
    /// The longest time that a restart is expected to take. A node that has joined recently replaces one that has been
    /// absent for this long.
    /// </summary>
    public TimeSpan RestartMax { get; init; } = TimeSpan.FromSeconds(30);
}
