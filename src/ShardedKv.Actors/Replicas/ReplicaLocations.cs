using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Maps the replicas of one group to their current nodes, and to the links to those nodes. Both can change
/// while a replica runs.</summary>
/// <remarks>Only the node's actor changes the map, before it tells the replica of a new placement. The replica's actors
/// read it from their own threads. The state is shared instead of sent to every replica with each new link, because a
/// replica would keep using the old link until that message arrived.</remarks>
/// <param name="linkTo">Returns the link to a node, or null for this node and for a node without a link. It is called
/// from any thread.</param>
internal sealed class ReplicaLocations(
    ImmutableSortedDictionary<ReplicaId, NodeName> nodes, Func<NodeName, IActorRef?> linkTo)
{
    private volatile ImmutableSortedDictionary<ReplicaId, NodeName> _nodes = nodes;
    private volatile ReplicaId[] _readOnly = [];

    public static ReplicaLocations Empty { get; } =
        new(ImmutableSortedDictionary<ReplicaId, NodeName>.Empty, _ => null);

    public ImmutableSortedDictionary<ReplicaId, NodeName> Nodes
    {
        get => _nodes;
        set => _nodes = value;
    }

    /// <summary>The replicas that are on read-only nodes. The array is replaced, and never changed.</summary>
    public ReplicaId[] ReadOnly => _readOnly;

    /// <summary>Updates <see cref="ReadOnly"/>.</summary>
    /// <param name="placement">The group's placement, or null if it is unknown.</param>
    public void ApplyPlacement(Placement? placement) =>
        _readOnly = placement is null ? [] : [.. placement.ReadOnly.Select(placed => placed.Replica)];

    /// <summary>Returns the replica's node, or null if it is unknown.</summary>
    public NodeName? NodeOf(ReplicaId? replica) =>
        replica is { } known && _nodes.TryGetValue(known, out var node) ? node : null;

    /// <summary>Returns the link to the replica's node. Null if that node is unknown, has no link, or is this
    /// node.</summary>
    public IActorRef? LinkTo(ReplicaId replica) => _nodes.TryGetValue(replica, out var node) ? linkTo(node) : null;
}
