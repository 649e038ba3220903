using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>An immutable view of the nodes and groups that remain of a cluster, built from one round of
/// surveys.</summary>
internal sealed class Survivors
{
    private Survivors(MetaState meta, ImmutableArray<NodeSurvey> nodes)
    {
        (Meta, Nodes) = (meta, nodes);
        Promoted = ToPromote([.. nodes.Select(node => node.Node)]);
        Voters = [.. Names.Where(node => !IsReadOnly(node) || Promoted.Contains(node))];

        // A replica that the newest state has removed is about to be deleted.
        var replicas = nodes.SelectMany(node => node.Replicas)
            .Where(replica =>
                !ReplicaRemovals.IsObsolete(meta, new HostedReplica(replica.Group, replica.Replica, replica.Founders)))
            .ToLookup(replica => replica.Group);
        MetaGroup = new SurvivingGroup(MetaState.MetaGroup, replicas[MetaState.MetaGroup], IsReadOnly);
        DataGroups = meta.Placements.Keys.Union(replicas.Select(group => group.Key))
            .Where(group => group != MetaState.MetaGroup)
            .ToImmutableSortedDictionary(
                group => group, group => new SurvivingGroup(group, replicas[group], IsReadOnly));
    }

    /// <summary>The newest state of the meta group that any survivor has. The lost nodes may have had newer
    /// ones.</summary>
    public MetaState Meta { get; }

    /// <summary>The surveys of the surviving nodes, ordered by name.</summary>
    public ImmutableArray<NodeSurvey> Nodes { get; }

    /// <summary>The read-only nodes that a recovery makes voters. There are none if a voter survives.</summary>
    public ImmutableArray<NodeName> Promoted { get; }

    /// <summary>The survivors that vote after a recovery. The first founds the new meta group.</summary>
    public ImmutableArray<NodeName> Voters { get; }

    public SurvivingGroup MetaGroup { get; }

    public ImmutableSortedDictionary<GroupId, SurvivingGroup> DataGroups { get; }

    public ImmutableArray<NodeName> Names => [.. Nodes.Select(node => node.Node.Name)];

    public IEnumerable<NodeRecord> Lost => Meta.Nodes.Values.ExceptBy(Names, node => node.Name);

    /// <summary>The findings of all running replicas, including those that are about to be deleted.</summary>
    public IEnumerable<ReplicaFindings> Findings =>
        Nodes.SelectMany(node => node.Replicas).Select(replica => replica.State).OfType<ReplicaFindings>();

    /// <summary>The highest recovery number that a replica or the meta group's state has recorded.</summary>
    public long NewestRecovery =>
        Findings.Select(state => state.Mark.HaltedBy).Append(Meta.Recovery?.Number ?? 0).Max();

    /// <returns>Null if no node of the cluster knows a configuration.</returns>
    public static Survivors? Of(ClusterId cluster, IEnumerable<NodeSurvey> surveys)
    {
        var members = surveys.Where(survey => survey.Cluster == cluster).OrderBy(survey => survey.Node.Name).ToList();
        var newest = members.Select(survey => survey.Meta).MaxBy(meta => meta?.Version);
        if (newest is not { Configurations.IsEmpty: false })
        {
            return null;
        }

        var admitted = members.Select(survey => WithRole(survey, newest))
            .Where(survey => Registration.Refusal(newest, survey.Node) is null);
        return new Survivors(newest, [.. admitted]);
    }

    /// <summary>Whether a survivor is a read-only node now, before any promotion.</summary>
    public bool IsReadOnly(NodeName name) => Nodes.Any(node => node.Node.Name == name && node.Node.IsReadOnly);

    /// <summary>Sets a node's role from the meta group's record if there is one, because the node's settings may have
    /// changed since the loss.</summary>
    private static NodeSurvey WithRole(NodeSurvey survey, MetaState meta)
    {
        var node = meta.Nodes.TryGetValue(survey.Node.Name, out var known)
            && known.Incarnation == survey.Node.Incarnation
            ? survey.Node with { IsReadOnly = known.IsReadOnly, IsTemporary = known.IsTemporary }
            : survey.Node with { IsReadOnly = survey.IsReadOnly };
        return survey with { Node = node };
    }

    /// <summary>Chooses the read-only nodes to promote if no voter survives. A temporary node would soon take its vote
    /// away again, so it is promoted only if all survivors are temporary.</summary>
    private static ImmutableArray<NodeName> ToPromote(List<NodeRecord> nodes)
    {
        if (nodes.Exists(node => !node.IsReadOnly))
        {
            return [];
        }

        var lasting = nodes.FindAll(node => !node.IsTemporary);
        return [.. (lasting.Count > 0 ? lasting : nodes).Select(node => node.Name)];
    }
}
