using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Core.Meta;

/// <summary>What changes the meta group's state. Closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record MetaCommand
{
    private protected MetaCommand(RequestId request) => Request = request;

    public RequestId Request { get; init; }
}

/// <summary>The first command of a cluster; refused when another cluster is there.</summary>
/// <param name="MetaPlacement">Of g0. Its greatest replica number is the last that was issued.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InitializeMeta(
    RequestId Request,
    ClusterId Cluster,
    StoreLimits Limits,
    int ShardCount,
    ImmutableArray<NodeRecord> Nodes,
    Placement MetaPlacement) : MetaCommand(Request)
{
    /// <summary>The new cluster's; from 1 to what every node of it knows.</summary>
    public int FeatureLevel { get; init; } = FeatureLevels.Known;

    /// <inheritdoc cref="OriginRecord.IsRestoring"/>
    internal bool RestoresOnStart { get; init; }
}

/// <summary>Adds a node or changes its addresses. As another incarnation (from level 6 on) it is a new node under the name: what the old one held is lost.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RegisterNode(RequestId Request, NodeRecord Node) : MetaCommand(Request);

/// <summary>Makes the holder the one whose plans are taken: every plan under an earlier epoch conflicts from then on.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AcquireEpoch(RequestId Request, string Holder) : MetaCommand(Request)
{
    /// <summary>Acquired only after this one: so one that arrives late takes nothing away from its sender's successor. Null: after any.</summary>
    public long? Expected { get; init; }
}

/// <summary>Lets the cluster use what all its nodes know. A node that knows less cannot join it from then on.</summary>
/// <param name="FeatureLevel">Above the cluster's, and known to every node that is registered.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaiseLevel(RequestId Request, long Epoch, int FeatureLevel) : MetaCommand(Request);

/// <summary>Forms a data group with a replica on each of these nodes; the first is the preferred leader.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FormGroup(RequestId Request, long Epoch, ImmutableArray<NodeName> Nodes) : MetaCommand(Request)
{
    /// <summary>Whose group it is, once for each ordinal of an operation; null: of none.</summary>
    public OperationPart? Part { get; init; }
}

/// <param name="Ordinal">From 0, without a gap.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OperationPart(RequestId Operation, int Ordinal);

/// <summary>Publishes the next configuration, if <paramref name="Expected"/> is the last and <paramref name="Epoch"/> the newest. What was
/// planned is over then.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PutConfiguration(
    RequestId Request, ConfigNumber Expected, long Epoch, ImmutableArray<ShardAssignment> Shards) : MetaCommand(Request)
{
    /// <summary>The pending operation that is done by it; null: none.</summary>
    public RequestId? Operation { get; init; }
}

/// <summary>Announces the next configuration, under the conditions of <see cref="PutConfiguration"/>. Replaces what was planned.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlanConfiguration(
    RequestId Request, ConfigNumber Expected, long Epoch, ImmutableArray<ShardAssignment> Shards, RequestId Operation) : MetaCommand(Request);

/// <summary>Asks for a change; the request's id becomes the operation's.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SubmitOperation(RequestId Request, OperationBody Body) : MetaCommand(Request);

/// <summary>Ends an operation without a new configuration, and its plan with it.</summary>
/// <param name="Outcome">Not pending.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FinishOperation(RequestId Request, long Epoch, RequestId Operation, OperationOutcome Outcome) : MetaCommand(Request);

/// <summary>Adds a replica to a group's placement, on a node that is registered, is not being drained and has none of it.</summary>
/// <param name="Version">Of the placement that it is added to; any other conflicts.</param>
/// <param name="Instead">The replica that leaves as this one comes; null: none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlaceReplica(
    RequestId Request, long Epoch, GroupId Group, long Version, NodeName Node, ReplicaId? Instead)
    : MetaCommand(Request)
{
    /// <summary>The new replica is a standby. Otherwise it is to vote, and a standby on that node becomes it.</summary>
    internal bool IsStandby { get; init; }
}

/// <summary>Makes a replica leave its group without a new one, for which no node is free.</summary>
/// <param name="Version">Of the placement that is changed; any other conflicts.</param>
/// <param name="Kept">A leaving replica that stays after all, because the dropped one was to succeed it. Null if the
/// group shrinks.</param>
internal sealed record DropReplica(
    RequestId Request, long Epoch, GroupId Group, long Version, ReplicaId Replica, ReplicaId? Kept)
    : MetaCommand(Request);

/// <summary>Takes a leaving replica out of the placement; its node then forgets it. Only once the group's members are without it.</summary>
/// <param name="Version">Of the placement that it is taken from; any other conflicts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RemoveReplica(RequestId Request, long Epoch, GroupId Group, long Version, ReplicaId Replica) : MetaCommand(Request);

/// <summary>Takes away the placement of a group that has left.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DissolveGroup(RequestId Request, long Epoch, GroupId Group) : MetaCommand(Request);
