using System.Collections.Immutable;

namespace ShardedKv.Actors.Status;

/// <summary>A report on the cluster as one node sees it, with plain values for display.</summary>
/// <param name="Cluster">The cluster's id, or null until this node has joined or founded a cluster.</param>
/// <param name="ConfigurationNumber">
/// The number of the newest shard map that this node knows, or 0 if it knows none.
/// </param>
/// <param name="Nodes">The nodes, ordered by name.</param>
/// <param name="Groups">The groups, ordered by number.</param>
/// <param name="Shards">The shards, ordered by number.</param>
public sealed record ClusterStatus(
    Guid? Cluster,
    long ConfigurationNumber,
    ImmutableArray<NodeRow> Nodes,
    ImmutableArray<GroupRow> Groups,
    ImmutableArray<ShardRow> Shards)
{
    /// <summary>The empty report of a node that is not part of a cluster yet.</summary>
    public static ClusterStatus Unknown { get; } = new(null, 0, [], [], []);

    /// <summary>The verdict on this status, and what to do. It is null if the node's version does not judge it.
    /// </summary>
    public ClusterHealth? Health { get; init; }

    /// <summary>The feature level that is in effect. It is null if the node does not know or report it.</summary>
    public int? FeatureLevel { get; init; }

    /// <summary>True while the cluster serves nothing, because a backup is being restored.</summary>
    public bool IsRestoring { get; init; }

    /// <summary>
    /// The number of a shard map that is being prepared and is not in effect yet, or null if there is none.
    /// </summary>
    public long? PlannedNumber { get; init; }

    /// <summary>The number of administrative operations that were submitted and have not finished.</summary>
    public int PendingOperations { get; init; }

    /// <summary>
    /// Those operations with what each waits for, the oldest first. It is null if there are none, or if the node's
    /// version does not report them.
    /// </summary>
    public IReadOnlyList<OperationRow>? Operations { get; init; }

    /// <summary>
    /// Says which groups the loss of one more node would stop, and why. It is null if there are none, if a group has
    /// no leader already, and for clusters and groups that are too small to lose a node.
    /// </summary>
    public string? RedundancyWarning { get; init; }

    /// <summary>
    /// A sentence for each pair of running nodes that cannot reach each other directly, with the relay if there is one.
    /// It is null if none are known.
    /// </summary>
    public IReadOnlyList<string>? LinkWarnings { get; init; }

    /// <summary>What is left to do after a recovery from a lost majority, or null if nothing is.</summary>
    public RecoveryRow? Recovery { get; init; }

    /// <summary>The members of Akka.Cluster that were declared dead last, the newest first. Null if none ever was.
    /// </summary>
    public IReadOnlyList<DeadMemberRow>? DeadMembers { get; init; }

    /// <summary>What the balancer is doing and has done, or null if that is unknown.</summary>
    public BalanceRow? Balance { get; init; }

    /// <summary>The request load on all nodes together, or null if there is none or it is unknown.</summary>
    public LoadRow? Load { get; init; }
}
