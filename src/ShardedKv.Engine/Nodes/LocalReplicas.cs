using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Holds the replicas that a node hosts, at most one for each group. It includes those that are down.
/// </summary>
internal sealed class LocalReplicas<TActor>
    where TActor : class
{
    private readonly SortedDictionary<GroupId, LocalReplica<TActor>> replicas = [];

    /// <summary>All replicas, sorted by group.</summary>
    public IReadOnlyCollection<LocalReplica<TActor>> All => replicas.Values;

    /// <summary>The actors of the replicas that are not down, sorted by group.</summary>
    public IEnumerable<TActor> Actors => replicas.Values.Select(replica => replica.Actor).OfType<TActor>();

    /// <summary>
    /// The groups whose voter on this node knows no leader, in order. Learners and leaving replicas are left out, so
    /// that they do not delay readiness.
    /// </summary>
    public IReadOnlyList<GroupId> Leaderless =>
        [.. replicas.Values.Where(replica => replica is { Leader: null, IsStayingVoter: true })
            .Select(replica => replica.Group)];

    /// <summary>The groups whose voter on this node has not caught up since it started, in order.</summary>
    public IReadOnlyList<GroupId> Behind =>
        [.. replicas.Values.Where(
            replica => replica is { Actor: not null, IsStayingVoter: true, Report.IsCaughtUp: false })
            .Select(replica => replica.Group)];

    /// <summary>True if a replica on this node knows the leader of a data group.</summary>
    public bool KnowsLeader =>
        replicas.Values.Any(replica => replica.Group != MetaState.MetaGroup && replica.Leader is not null);

    /// <summary>The leaders of the groups that have a replica here, as far as they are known.</summary>
    public IReadOnlyCollection<GroupLeader> Leaders =>
        [.. replicas.Values.Select(replica => replica.GroupLeader).OfType<GroupLeader>()];

    /// <summary>Counts the replicas that are down, by the cause of their stop.</summary>
    public IReadOnlyDictionary<StopCause, int> Down() =>
        replicas.Values.Where(replica => replica is { Actor: null, Stopped: not null })
            .GroupBy(replica => replica.Stopped!.End)
            .ToDictionary(end => end.Key, end => end.Count());

    /// <summary>Returns the group's replica, or null if the node hosts none.</summary>
    public LocalReplica<TActor>? Find(GroupId group) => replicas.GetValueOrDefault(group);

    public void Add(LocalReplica<TActor> replica) => replicas.Add(replica.Group, replica);

    public void Remove(GroupId group) => replicas.Remove(group);
}
