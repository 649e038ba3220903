using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>What the nodes last said of themselves and of their groups, and whose word counts where they differ.</summary>
internal sealed class GroupReports
{
    private readonly Dictionary<NodeName, NodeFacts> reports = [];

    private IEnumerable<ReplicaFacts> Replicas => reports.Values.SelectMany(report => report.Replicas);

    public void Add(NodeFacts report) => reports[report.Node] = report;

    public void Clear() => reports.Clear();

    /// <summary>Forgets the reports of all other nodes.</summary>
    public void Keep(Func<NodeName, bool> isKept) =>
        reports.Keys.Where(node => !isKept(node)).ToList().ForEach(node => reports.Remove(node));

    public IEnumerable<NodeFacts> Of(IReadOnlySet<NodeName> nodes) =>
        reports.Values.Where(report => nodes.Contains(report.Node));

    /// <inheritdoc cref="ControllerFacts.CaughtUp"/>
    public HashSet<ReplicaId> CaughtUp(IReadOnlySet<NodeName> there) =>
        [.. Of(there).SelectMany(report => report.Replicas).Where(one => !one.IsBehind).Select(one => one.Replica)];

    /// <summary>Copies ahead that lack little.</summary>
    /// <param name="there">The nodes that can be heard now, this one included.</param>
    public ImmutableHashSet<PreCopy> Close(IReadOnlySet<NodeName> there) =>
        [.. Leaders(there).SelectMany(replica => replica.Close)];

    /// <param name="there">The nodes that can be heard now, this one included.</param>
    public IEnumerable<CopyFacts> Copies(IReadOnlySet<NodeName> there) =>
        Leaders(there).SelectMany(replica => replica.Copies);

    /// <summary>The newest configuration for which any replica holds an unfinished copy of a shard; 0: none.</summary>
    public ConfigNumber CopiesFor() => Replicas.Select(replica => replica.CopiesFor).DefaultIfEmpty().Max();

    /// <summary>Groups without a shard, and without a word that they owe, each as of the newest configuration that a replica of it says so of.</summary>
    public ImmutableDictionary<GroupId, ConfigNumber> EmptyAt() => Replicas
        .Where(replica => replica.EmptyAt is not null)
        .GroupBy(replica => replica.Group)
        .ToImmutableDictionary(group => group.Key, group => group.Max(replica => replica.EmptyAt!.Value));

    /// <summary>What shards hold, as those that lead say; of two that do, the later term's word.</summary>
    public ImmutableDictionary<ShardId, long> ShardBytes() => Replicas
        .OrderBy(replica => replica.Term)
        .SelectMany(replica => replica.ShardBytes)
        .GroupBy(shard => shard.Key)
        .ToImmutableDictionary(shards => shards.Key, shards => shards.Last().Value);

    public ImmutableDictionary<NodeName, DiskReport> Disks() => reports.ToImmutableDictionary(report => report.Key, report => report.Value.Disk);

    /// <summary>What those that can be heard now know: another program may have started where one is away.</summary>
    /// <param name="there">This node included.</param>
    public ImmutableDictionary<NodeName, int> FeatureLevels(IReadOnlySet<NodeName> there) => reports
        .Where(report => there.Contains(report.Key))
        .ToImmutableDictionary(report => report.Key, report => report.Value.FeatureLevel);

    /// <inheritdoc cref="ControllerFacts.AgreedLevels"/>
    public ImmutableDictionary<NodeName, int> AgreedLevels() => reports.Values
        .Where(report => report.LevelWait is not null)
        .ToImmutableDictionary(report => report.Node, report => report.LevelWait!.AgreedLevel);

    /// <summary>These nodes are away, and may come back with another version. So they must name their levels again.
    /// </summary>
    public void ForgetLevels(IEnumerable<NodeName> absent)
    {
        foreach (var node in absent.Where(reports.ContainsKey))
        {
            reports[node] = reports[node] with { FeatureLevel = 0 };
        }
    }

    /// <summary>What leaders say of their groups' members, once no change is half-way.</summary>
    /// <param name="there">The nodes that can be heard now, this one included.</param>
    public ImmutableDictionary<GroupId, GroupMembersFact> Members(IReadOnlySet<NodeName> there) => Leaders(there)
        .Where(replica => replica.Members is not null)
        .ToImmutableDictionary(
            replica => replica.Group,
            replica => new GroupMembersFact(replica.Replica, replica.Members!, replica.PlacementVersion));

    /// <summary>A node speaks with a process of that name at another address. While it does, the name is not free: one that is cut off from this one may go on with others.</summary>
    /// <param name="there">The nodes that can be heard now; one that has not reported yet may be such a node.</param>
    public bool IsElsewhere(NodeRecord node, IEnumerable<NodeName> there) => there.Any(name => name != node.Name
        && (!reports.TryGetValue(name, out var report) || report.Heard.Any(heard => heard.Key == node.Name && heard.Value != node.Address)));

    /// <summary>A leader of whom a later term is known, or whose node is away, leads no more.</summary>
    /// <remarks>A group that a recovery has rebuilt counts its terms anew, so a survivor's report from before can name
    /// a second leader of the same term. The rebuilt group's replica has the higher number.</remarks>
    private IEnumerable<ReplicaFacts> Leaders(IReadOnlySet<NodeName> there)
    {
        var terms = Replicas.GroupBy(replica => replica.Group).ToDictionary(group => group.Key, group => group.Max(replica => replica.Term));
        return Of(there).SelectMany(report => report.Replicas)
            .Where(replica => replica.Leads && replica.Term == terms[replica.Group])
            .GroupBy(replica => replica.Group, (_, leaders) => leaders.MaxBy(replica => replica.Replica)!);
    }
}
