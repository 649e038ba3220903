using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>The replicas that a node hosts, at most one of a group; also those that have stopped since the node's start.</summary>
internal sealed class LocalReplicas<TActor>
    where TActor : class
{
    private readonly SortedDictionary<GroupId, LocalReplica<TActor>> replicas = [];

    /// <summary>In the order of their groups.</summary>
    public IReadOnlyCollection<LocalReplica<TActor>> All => replicas.Values;

    /// <summary>What runs the replicas that are not down, in the order of their groups.</summary>
    public IEnumerable<TActor> Actors => replicas.Values.Select(replica => replica.Actor).OfType<TActor>();

    /// <summary>Groups that have a voter here and no leader that is known here, in order. A replica that learns, or goes, keeps nobody waiting.</summary>
    public IReadOnlyList<GroupId> Leaderless => [.. replicas.Values.Where(replica => replica is { Leader: null, Counts: true }).Select(replica => replica.Group)];

    /// <summary>Groups whose voter here lacks something yet that they had when it began, in order.</summary>
    public IReadOnlyList<GroupId> Behind =>
        [.. replicas.Values.Where(replica => replica is { Actor: not null, Counts: true, Report.IsLevel: false }).Select(replica => replica.Group)];

    /// <summary>A replica here knows the leader of a group with data.</summary>
    public bool KnowsLeader => replicas.Values.Any(replica => replica.Group != MetaState.MetaGroup && replica.Leader is not null);

    /// <summary>The leaders of the groups that have a replica here, as far as they are known.</summary>
    public IReadOnlyCollection<GroupLeader> Leaders => [.. replicas.Values.Select(replica => replica.GroupLeader).OfType<GroupLeader>()];

    /// <summary>How many replicas are down, by what ended them.</summary>
    public IReadOnlyDictionary<LifeEnd, int> Down() =>
        replicas.Values.Where(replica => replica is { Actor: null, Stopped: not null }).GroupBy(replica => replica.Stopped!.End).ToDictionary(end => end.Key, end => end.Count());

    /// <summary>Null: the node hosts none of the group.</summary>
    public LocalReplica<TActor>? Find(GroupId group) => replicas.GetValueOrDefault(group);

    public void Add(LocalReplica<TActor> replica) => replicas.Add(replica.Group, replica);

    public void Remove(GroupId group) => replicas.Remove(group);
}
