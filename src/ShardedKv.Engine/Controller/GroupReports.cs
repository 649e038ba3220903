using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Keeps each node's latest report, and decides which report counts when several disagree about a
/// group.</summary>
internal sealed class GroupReports
{
    private readonly Dictionary<NodeName, NodeFacts> reports = [];

    private IEnumerable<ReplicaFacts> Replicas => reports.Values.SelectMany(report => report.Replicas);

    public void Add(NodeFacts report) => reports[report.Node] = report;

    public void Clear() => reports.Clear();

    /// <summary>Forgets the reports of all nodes that do not match the predicate.</summary>
    public void Keep(Func<NodeName, bool> isKept) =>
        reports.Keys.Where(node => !isKept(node)).ToList().ForEach(node => reports.Remove(node));

    public IEnumerable<NodeFacts> Of(IReadOnlySet<NodeName> nodes) =>
        reports.Values.Where(report => nodes.Contains(report.Node));

    /// <inheritdoc cref="ControllerFacts.CaughtUp"/>
    public HashSet<ReplicaId> CaughtUp(IReadOnlySet<NodeName> there) =>
        [.. Of(there).SelectMany(report => report.Replicas).Where(one => !one.IsBehind).Select(one => one.Replica)];

    /// <summary>Returns the shard copies that have nearly caught up, according to the current leaders.</summary>
    /// <param name="there">The reachable nodes, including this one.</param>
    public ImmutableHashSet<PreCopy> NearlyCompleteCopies(IReadOnlySet<NodeName> there) =>
        [.. Leaders(there).SelectMany(replica => replica.NearlyCompleteCopies)];

    /// <summary>Returns the progress of the shard copies, according to the current leaders.</summary>
    /// <param name="there">The reachable nodes, including this one.</param>
    public IEnumerable<CopyFacts> Copies(IReadOnlySet<NodeName> there) =>
        Leaders(there).SelectMany(replica => replica.Copies);

    /// <summary>Returns the newest configuration for which any replica holds an unfinished copy of a shard, or 0 if
    /// there is none.</summary>
    public ConfigNumber CopiesFor() => Replicas.Select(replica => replica.CopiesFor).DefaultIfEmpty().Max();

    /// <summary>Returns the groups that have no shard and no hand-off left to finish, each with the newest
    /// configuration at which one of its replicas reports that.</summary>
    public ImmutableDictionary<GroupId, ConfigNumber> EmptyAt() => Replicas
        .Where(replica => replica.EmptyAt is not null)
        .GroupBy(replica => replica.Group)
        .ToImmutableDictionary(group => group.Key, group => group.Max(replica => replica.EmptyAt!.Value));

    /// <summary>Returns the shards' sizes as leaders report them. If two leaders report a shard, the higher term
    /// wins.</summary>
    public ImmutableDictionary<ShardId, long> ShardBytes() => Replicas
        .OrderBy(replica => replica.Term)
        .SelectMany(replica => replica.ShardBytes)
        .GroupBy(shard => shard.Key)
        .ToImmutableDictionary(shards => shards.Key, shards => shards.Last().Value);

    public ImmutableDictionary<NodeName, DiskReport> Disks() =>
        reports.ToImmutableDictionary(report => report.Key, report => report.Value.Disk);

    /// <summary>Returns the feature level that each reachable node supports. An unreachable node is left out, because
    /// it may have restarted with another version.</summary>
    /// <param name="there">The reachable nodes, including this one.</param>
    public ImmutableDictionary<NodeName, int> FeatureLevels(IReadOnlySet<NodeName> there) => reports
        .Where(report => there.Contains(report.Key))
        .ToImmutableDictionary(report => report.Key, report => report.Value.FeatureLevel);

    /// <inheritdoc cref="ControllerFacts.AgreedLevels"/>
    public ImmutableDictionary<NodeName, int> AgreedLevels() => reports.Values
        .Where(report => report.LevelWait is not null)
        .ToImmutableDictionary(report => report.Node, report => report.LevelWait!.AgreedLevel);

    /// <summary>Forgets the feature levels of unreachable nodes. They may come back with another version, so they must
    /// report their levels again.</summary>
    public void ForgetLevels(IEnumerable<NodeName> absent)
    {
        foreach (var node in absent.Where(reports.ContainsKey))
        {
            reports[node] = reports[node] with { FeatureLevel = 0 };
        }
    }

    /// <summary>Returns each group's membership as its leader reports it, except for groups in the middle of a
    /// change.</summary>
    /// <param name="there">The reachable nodes, including this one.</param>
    public ImmutableDictionary<GroupId, GroupMembersFact> Members(IReadOnlySet<NodeName> there) => Leaders(there)
        .Where(replica => replica.Members is not null)
        .ToImmutableDictionary(
            replica => replica.Group,
            replica => new GroupMembersFact(replica.Replica, replica.Members!, replica.PlacementVersion));

    /// <summary>Whether some node may be connected to a process that has this node's name but another address. While
    /// that is so, the name is taken: the other process may be cut off from this node and still work with
    /// others.</summary>
    /// <param name="there">The reachable nodes. One that has not reported yet is assumed to have such a
    /// connection.</param>
    public bool IsNameInUseElsewhere(NodeRecord node, IEnumerable<NodeName> there) =>
        there.Any(name => name != node.Name
        && (!reports.TryGetValue(name, out var report)
            || report.PeerAddresses.Any(heard => heard.Key == node.Name && heard.Value != node.Address)));

    /// <summary>Returns the current leader of each group. A leader does not count if its node is unreachable, or if any
    /// replica reports a higher term.</summary>
    /// <remarks>A group that a recovery has rebuilt restarts its terms, so a survivor's earlier report can name a
    /// second leader of the same term. The rebuilt group's replica has the higher number, and wins.</remarks>
    private IEnumerable<ReplicaFacts> Leaders(IReadOnlySet<NodeName> there)
    {
        var groups = Replicas.ToLookup(replica => replica.Group);
        return Of(there).SelectMany(report => report.Replicas)
            .Where(replica => replica.Leads && !groups[replica.Group].Any(other => Deposes(other, replica)))
            .GroupBy(replica => replica.Group, (_, leaders) => leaders.MaxBy(replica => replica.Replica)!);
    }

    /// <summary>A replica that the group has removed may keep the term of a lost election for ever, because no leader
    /// talks to it any more.</summary>
    private static bool Deposes(ReplicaFacts other, ReplicaFacts leader) => other.Term > leader.Term
        && (other.Leads || leader.Members is not { } members || members.HasMember(other.Replica)
            || other.Replica > members.Members[^1]);
}
