using ShardedKv.Core.Keys;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Engine.Controller;

/// <summary>Holds the controller's settings: the layout of a new cluster, and the time limits for later
/// changes.</summary>
/// <param name="Holder">The name under which the controller acquires the epoch. It is unique to one term of g0 or one
/// run of a controller, so that g0 rejects the commands of a deposed controller.</param>
/// <param name="Groups">The number of data groups in the first configuration, at least 1.</param>
internal sealed record PlannerSettings(
    BootstrapRecord Bootstrap, string Holder, int ShardCount, int Groups, int ReplicationFactor, StoreLimits Limits)
{
    /// <summary>An operation fails if none of its copies has made progress for this long. Its shards then stay where
    /// they are.</summary>
    public TimeSpan PlanTimeLimit { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The lower bound for <see cref="PlanTimeLimit"/>. It is needed because a healthy copy may have to wait
    /// for an election, and its progress is reported with a delay.</summary>
    internal TimeSpan PlanTimeLimitMin { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>A node that has been unreachable for this long counts as lost, and its replicas are replaced. Null
    /// turns replacement off.</summary>
    public TimeSpan? ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A node that has been unreachable for this long gets no new replica and no leadership.</summary>
    public TimeSpan AwayAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A node that has come back gets no leadership for this long. It first compiles its code, catches up and
    /// takes its clients back, and a group's writes would have to wait for that.</summary>
    public TimeSpan SettledAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether <see cref="GroupPlanner"/> forms groups for new nodes without an operator's join.</summary>
    public bool GroupsAuto { get; init; }

    /// <summary>The fewest replicas that the settings ask of every group; 0 if the number of groups is fixed.</summary>
    internal int ReplicasWanted => GroupsAuto ? ReplicationFactor : 0;

    /// <summary>Whether a group with one voter takes a second one without waiting for a third.</summary>
    internal bool SecondNodeVotes { get; init; }

    /// <summary>New groups are formed, and replicas are evened out, only when no node has come or gone for this
    /// long.</summary>
    internal TimeSpan GrowsAfter { get; init; }

    /// <summary>This node's own preferred zone, or empty if it has none. The controller uses the zones in all nodes'
    /// reports instead.</summary>
    internal string PreferredLeaderZone { get; init; } = "";

    /// <summary>This node's own policy for raising the feature level. The controller uses all nodes' reports
    /// instead.</summary>
    internal LevelPolicy LevelPolicy { get; init; } = LevelPolicy.Default;

    /// <summary>The balancer's settings. Null if balancing by load and size is turned off.</summary>
    internal BalanceSettings? Balance { get; init; }
}
