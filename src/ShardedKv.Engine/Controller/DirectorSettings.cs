using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Core.Controller;

/// <summary>What a new cluster is to become, and how its operations are carried out.</summary>
/// <param name="Holder">Whose epoch it is: one leadership of g0 or one life of a controller, so that a deposed one's plans conflict.</param>
/// <param name="Groups">Data groups of the first configuration; 1 or more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DirectorSettings(
    BootstrapRecord Bootstrap, string Holder, int ShardCount, int Groups, int ReplicationFactor, StoreLimits Limits)
{
    /// <summary>An operation is given up when none of its copies has come nearer to its end for this long. Its shards
    /// then stay where they are.</summary>
    public TimeSpan PlanTimeLimit { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Stands in for a shorter <see cref="PlanTimeLimit"/>, because a healthy copy may have to wait for
    /// an election, and is reported with a delay.</summary>
    internal TimeSpan PlanTimeLimitMin { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>A node that was not heard of for this long counts as gone for good: its replicas are replaced. Null: never.</summary>
    public TimeSpan? ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A node that was not heard of for this long gets no replica and no leadership.</summary>
    public TimeSpan AwayAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A node that has come back gets no leadership for so long: it compiles, catches up and takes its clients back first, and a group's writes would wait for that.</summary>
    public TimeSpan SettledAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Groups are formed for nodes that come (<see cref="GroupPlanner"/>), without anybody's Join.</summary>
    public bool GroupsAuto { get; init; }

    /// <summary>The fewest replicas that the settings ask of every group; 0 if the number of groups is fixed.</summary>
    internal int ReplicasWanted => GroupsAuto ? ReplicationFactor : 0;

    /// <summary>A group with one voter takes a second one without waiting for a third.</summary>
    internal bool SecondNodeVotes { get; init; }

    /// <summary>New groups are formed, and replicas are evened out, only when no node has come or gone for so long.
    /// </summary>
    internal TimeSpan GrowsAfter { get; init; }

    /// <summary>This node's own setting; empty if it names no zone. The controller goes by all nodes' reports.
    /// </summary>
    internal string PreferredLeaderZone { get; init; } = "";

    /// <summary>This node's own setting. The controller goes by all nodes' reports.</summary>
    internal LevelPolicy LevelPolicy { get; init; } = LevelPolicy.Default;

    /// <summary>Null if nothing is moved for the sake of load or size.</summary>
    internal BalanceSettings? Balance { get; init; }
}
