using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Caches the leader of each group, and chooses the node for a request's next attempt. An entry is only a hint
/// and may be stale.</summary>
/// <param name="local">The node on which the router runs; null if there is none.</param>
internal sealed class KnownLeaders(NodeName? local)
{
    private readonly Dictionary<GroupId, NodeName> _leaders = [];

    /// <returns>This node, if it has a read-only replica of the group; otherwise null.</returns>
    public NodeName? ReadOnlyHost(Placement? placement) =>
        local is { } self && placement is { ReadOnly.IsEmpty: false } && Hosts(placement, self) ? self : null;

    public NodeName? Of(GroupId group) => _leaders.TryGetValue(group, out var leader) ? leader : null;

    /// <returns>False if this leader was already known.</returns>
    public bool Learn(GroupId group, NodeName leader)
    {
        var news = Of(group) != leader;
        _leaders[group] = leader;
        return news;
    }

    /// <summary>Drops the cached leader if it is the given node, which has stopped leading or does not
    /// answer.</summary>
    public void Forget(GroupId group, NodeName? leader)
    {
        if (Of(group) == leader)
        {
            _leaders.Remove(group);
        }
    }

    /// <summary>Drops every entry that names an unreachable node.</summary>
    public void ForgetNode(NodeName node)
    {
        foreach (var group in _leaders.Where(l => l.Value == node).Select(l => l.Key).ToArray())
        {
            _leaders.Remove(group);
        }
    }

    /// <summary>Chooses the node for an attempt. The first attempt of a read that any replica may serve goes to this
    /// node, if it has a replica. Other attempts go to the cached leader or, if none is known, to the group's nodes in
    /// round-robin order.</summary>
    /// <returns>Null if neither a leader nor any replica is known.</returns>
    public NodeName? ChooseTarget(GroupId group, Placement? placement, bool anyReplica, int attempts)
    {
        if (anyReplica && attempts == 0 && local is { } nearest && HasReplicaOn(placement, nearest))
        {
            return nearest;
        }

        return Of(group)
            ?? (placement is { Replicas.IsEmpty: false }
                ? placement.Replicas[attempts % placement.Replicas.Length].Node
                : null);
    }

    private static bool Hosts(Placement placement, NodeName node) =>
        placement.ReadOnly.Any(placed => placed.Node == node);

    // A method of its own, so that a write does not allocate the lambda's closure.
    private static bool HasReplicaOn(Placement? placement, NodeName node) =>
        placement?.Replicas.Any(placed => placed.Node == node) == true;
}
