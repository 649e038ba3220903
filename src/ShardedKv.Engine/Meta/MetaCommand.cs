using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>A command in the meta group's log, which changes its state. Only this assembly can add kinds of
/// commands.</summary>
/// <remarks>Most of the controller's commands carry its epoch, which acts as a fencing token. The meta group answers
/// them with <see cref="MetaConflict"/> unless that epoch is the newest.</remarks>
internal abstract record MetaCommand
{
    private protected MetaCommand(RequestId request) => Request = request;

    public RequestId Request { get; init; }
}

/// <summary>Creates the state of a new cluster. It is refused if the meta group already belongs to another
/// cluster.</summary>
/// <param name="MetaPlacement">The placement of g0. New replicas are numbered after its greatest replica
/// number.</param>
internal sealed record InitializeMeta(
    RequestId Request,
    ClusterId Cluster,
    StoreLimits Limits,
    int ShardCount,
    ImmutableArray<NodeRecord> Nodes,
    Placement MetaPlacement) : MetaCommand(Request)
{
    /// <summary>The new cluster's feature level, from 1 up to the highest that all of its nodes support.</summary>
    public int FeatureLevel { get; init; } = FeatureLevels.Known;

    /// <inheritdoc cref="OriginRecord.IsRestoring"/>
    internal bool RestoresOnStart { get; init; }
}

/// <summary>Adds a node or updates its record. From feature level 6 on, a node with another incarnation is a new node
/// under the same name, and the old node's replicas count as lost.</summary>
internal sealed record RegisterNode(RequestId Request, NodeRecord Node) : MetaCommand(Request);

/// <summary>Starts a new epoch for this holder. From then on, every command with an earlier epoch conflicts.</summary>
internal sealed record AcquireEpoch(RequestId Request, string Holder) : MetaCommand(Request)
{
    /// <summary>The epoch that must be current, so that a delayed command cannot depose its sender's successor. Null
    /// accepts any epoch.</summary>
    public long? Expected { get; init; }
}

/// <summary>Raises the cluster's feature level. From then on, a node that does not support the level cannot
/// join.</summary>
/// <param name="FeatureLevel">The new level, which every registered node must support. A level that is not above the
/// current one changes nothing.</param>
internal sealed record RaiseLevel(RequestId Request, long Epoch, int FeatureLevel) : MetaCommand(Request);

/// <summary>Forms a data group with a replica on each of these nodes; the first is the preferred leader.</summary>
internal sealed record FormGroup(RequestId Request, long Epoch, ImmutableArray<NodeName> Nodes) : MetaCommand(Request)
{
    /// <summary>The operation that the group is formed for, or null if there is none. Each part forms at most one
    /// group.</summary>
    public OperationPart? Part { get; init; }
}

/// <summary>Identifies one of the groups that an operation forms.</summary>
/// <param name="Ordinal">The group's position in the operation. Groups are formed in order from 0, without a
/// gap.</param>
internal sealed record OperationPart(RequestId Operation, int Ordinal);

/// <summary>Publishes the next configuration and discards any plan, provided that <paramref name="Expected"/> is the
/// last configuration and <paramref name="Epoch"/> is the newest epoch.</summary>
internal sealed record PutConfiguration(
    RequestId Request, ConfigNumber Expected, long Epoch, ImmutableArray<ShardAssignment> Shards) : MetaCommand(Request)
{
    /// <summary>The pending operation that this configuration completes, or null if there is none.</summary>
    public RequestId? Operation { get; init; }
}

/// <summary>Announces the next configuration, so that groups can copy shards in advance. It has the same conditions as
/// <see cref="PutConfiguration"/>, and replaces any earlier plan.</summary>
internal sealed record PlanConfiguration(
    RequestId Request, ConfigNumber Expected, long Epoch, ImmutableArray<ShardAssignment> Shards, RequestId Operation)
    : MetaCommand(Request);

/// <summary>Submits a cluster operation. The request's ID becomes the operation's ID.</summary>
internal sealed record SubmitOperation(RequestId Request, OperationBody Body) : MetaCommand(Request);

/// <summary>Ends an operation without a new configuration, and discards its plan.</summary>
/// <param name="Outcome">The final outcome, which must not be pending.</param>
internal sealed record FinishOperation(RequestId Request, long Epoch, RequestId Operation, OperationOutcome Outcome)
    : MetaCommand(Request);

/// <summary>Adds a replica to a group's placement. The node must be registered, must not be draining, and must not have
/// a voting replica of the group yet.</summary>
/// <param name="Version">The placement's expected version. The command conflicts with any other.</param>
/// <param name="Instead">The replica that the new one replaces, or null if the group grows.</param>
internal sealed record PlaceReplica(
    RequestId Request, long Epoch, GroupId Group, long Version, NodeName Node, ReplicaId? Instead)
    : MetaCommand(Request)
{
    /// <summary>Whether the new replica is a standby. Otherwise it is to vote, and an existing standby on that node is
    /// promoted instead of adding a replica.</summary>
    internal bool IsStandby { get; init; }

    /// <summary>A second standby that is promoted in the same step, so that the group never has two voters.</summary>
    internal ReplicaId? AlsoPromoted { get; init; }
}

/// <summary>Makes a replica leave its group without a replacement, because no node is free for one.</summary>
/// <param name="Version">The placement's expected version. The command conflicts with any other.</param>
/// <param name="Kept">A leaving replica that stays after all, because the dropped one was to succeed it. Null if the
/// group shrinks.</param>
internal sealed record DropReplica(
    RequestId Request, long Epoch, GroupId Group, long Version, ReplicaId Replica, ReplicaId? Kept)
    : MetaCommand(Request)
{
    /// <summary>A second replica that leaves in the same step, so that the group never has two voters.</summary>
    public ReplicaId? AlsoDropped { get; init; }
}

/// <summary>Removes a leaving replica from its placement, after which its node deletes it. Propose it only once the
/// replica is no longer a member of the group.</summary>
/// <param name="Version">The placement's expected version. The command conflicts with any other.</param>
internal sealed record RemoveReplica(RequestId Request, long Epoch, GroupId Group, long Version, ReplicaId Replica)
    : MetaCommand(Request)
{
    /// <summary>Whether the replica keeps its data as a standby, provided that its node stays in the cluster.</summary>
    internal bool BecomesStandby { get; init; }
}

/// <summary>Deletes the placement of a group that has left.</summary>
internal sealed record DissolveGroup(RequestId Request, long Epoch, GroupId Group) : MetaCommand(Request);
