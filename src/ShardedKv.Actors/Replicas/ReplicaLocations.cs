using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Which node has which replica of one group, and the link there, as they are now: replicas and nodes come and go while one lives. The node actor alone
/// changes it, before it tells the replica of the placement; the replica's actors read it from their own threads.</summary>
/// <remarks>Rejected: a message to every replica with each new link. What is sent between two such messages would go by the old one.</remarks>
/// <param name="linkTo">From any thread; null for a node without a link, and for this one.</param>
internal sealed class ReplicaLocations(ImmutableSortedDictionary<ReplicaId, NodeName> nodes, Func<NodeName, IActorRef?> linkTo)
{
    private volatile ImmutableSortedDictionary<ReplicaId, NodeName> _nodes = nodes;
    private volatile ReplicaId[] _readOnly = [];

    public static ReplicaLocations Empty { get; } = new(ImmutableSortedDictionary<ReplicaId, NodeName>.Empty, _ => null);

    public ImmutableSortedDictionary<ReplicaId, NodeName> Nodes
    {
        get => _nodes;
        set => _nodes = value;
    }

    /// <summary>The replicas that are on read-only nodes. The array is replaced, and never changed.</summary>
    public ReplicaId[] ReadOnly => _readOnly;

    /// <param name="placement">Null if it is not known.</param>
    public void Follow(Placement? placement) =>
        _readOnly = placement is null ? [] : [.. placement.ReadOnly.Select(placed => placed.Replica)];

    /// <summary>The node that has the replica; null: not known.</summary>
    public NodeName? NodeOf(ReplicaId? replica) => replica is { } known && _nodes.TryGetValue(known, out var node) ? node : null;

    /// <summary>Null: its node is not known, has no link, or is this one.</summary>
    public IActorRef? LinkTo(ReplicaId replica) => _nodes.TryGetValue(replica, out var node) ? linkTo(node) : null;
}
