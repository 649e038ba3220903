using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Computes the replica placements of a recovered cluster. Every data group that is passed in must have a
/// leader.</summary>
internal sealed class RecoveredPlacements(Survivors survivors)
{
    /// <summary>The lost meta group may have issued replica numbers and versions that no survivor has seen.</summary>
    private const long NumberGap = 1_000;

    private readonly Dictionary<NodeName, DirectoryId> incarnations =
        survivors.Nodes.ToDictionary(node => node.Node.Name, node => node.Node.Incarnation);

    /// <summary>The number of the next new replica.</summary>
    public long NextReplica { get; private set; } = NumberGap + survivors.Findings
        .SelectMany(state => state.Members.Members)
        .Concat(survivors.Nodes.SelectMany(node => node.Replicas).Select(replica => replica.Replica))
        .Select(replica => replica.Value)
        .Append(survivors.Meta.NextReplica)
        .Max();

    /// <summary>Places a new meta group, because the old one may have no replica left. It begins with one replica, on
    /// the node that receives the recovered state first.</summary>
    public Placement OfMetaGroup() =>
        new(MetaState.MetaGroup, VersionOf(MetaState.MetaGroup), [NewOn(survivors.Voters[0])]);

    /// <summary>Places a data group.</summary>
    /// <remarks>If the group was rolled back, all replicas except its leader are deleted and recreated. One of them may
    /// have applied an entry that the most advanced log lacks.</remarks>
    public Placement Of(SurvivingGroup group) =>
        new(group.Id, VersionOf(group.Id), group.IsIntact ? ReplicasOf(group) : Rebuilt(group))
        {
            Founders = group.Leader!.Founders.Voters,
            Newest = group.Leader.State!.Members.Members[^1],
            ReadOnly = group.IsIntact ? [.. ReadOnlyOf(group).Where(replica => IsHosted(replica, group))] : [],
        };

    private static bool IsHosted(ReplicaPlacement replica, SurvivingGroup group) =>
        group.Hosted.Any(hosted => hosted.Replica == replica.Replica);

    /// <summary>Places a group that was rolled back on its leader's node. If that node stays read-only, it leads only
    /// until a voter has copied the group: its replica is marked as leaving, so that the group replaces it in the usual
    /// way.</summary>
    private ImmutableArray<ReplicaPlacement> Rebuilt(SurvivingGroup group)
    {
        var (source, voters) = (PlacementOf(group.Leader!), survivors.Voters);
        return voters.Contains(source.Node)
            ? [source]
            : [NewOn(voters[group.Id.Value % voters.Length]), source with { IsLeaving = true }];
    }

    /// <summary>Lists the group's read-only replicas, without any standby that the lost meta group has promoted to a
    /// voter.</summary>
    private ImmutableArray<ReplicaPlacement> ReadOnlyOf(SurvivingGroup group) =>
        (survivors.Meta.Placements.GetValueOrDefault(group.Id)?.ReadOnly ?? [])
            .RemoveAll(replica => replica.IsStandby && group.Leader!.State!.Members.HasVoter(replica.Replica));

    /// <summary>Returns the old placement, corrected for the group's later membership changes. Lost replicas stay in
    /// it, and the controller replaces them as usual.</summary>
    private ImmutableArray<ReplicaPlacement> ReplicasOf(SurvivingGroup group)
    {
        var placed = survivors.Meta.Placements.GetValueOrDefault(group.Id)?.Replicas ?? [];
        var (members, readOnly) = (group.Leader!.State!.Members, ReadOnlyOf(group));

        // A learner that no survivor knows may belong to a read-only node, and must not be replaced by a voter.
        var allVote = !survivors.Meta.Nodes.Values.Any(node => node.IsReadOnly);
        var replicas = members.Members
            .Except(placed.Concat(readOnly).Select(replica => replica.Replica))
            .Where(member => allVote || members.HasVoter(member) || HostOf(member) is not null)
            .Select(member => HostOf(member) is { } hosted ? PlacementOf(hosted) : Unknown(member))
            .ToList();
        var hasNewer = replicas.Select(replica => replica.Node).ToHashSet();
        replicas.InsertRange(0, placed.Select(Recalled).Select(Corrected).OfType<ReplicaPlacement>());
        return [.. replicas];

        ReplicaSurvey? HostOf(ReplicaId replica) => group.Hosted.FirstOrDefault(hosted => hosted.Replica == replica);

        // A read-only node that was handing the group over keeps it if it is promoted.
        ReplicaPlacement Recalled(ReplicaPlacement replica) =>
            survivors.Promoted.Contains(replica.Node) ? replica with { IsLeaving = false } : replica;

        // A survivor that lacks its replica may have removed it, and never reuses that replica number.
        ReplicaPlacement? Corrected(ReplicaPlacement replica) =>
            replica.IsLeaving || HostOf(replica.Replica) is not null
            || incarnations.GetValueOrDefault(replica.Node) != replica.Incarnation ? replica
            : hasNewer.Contains(replica.Node) ? replica with { IsLeaving = true }
            : NewOn(replica.Node);
    }

    /// <summary>Makes up a placement for a member that no survivor hosts and no surviving state of the meta group
    /// mentions.</summary>
    private ReplicaPlacement Unknown(ReplicaId member) => new(
        member,
        survivors.Lost.FirstOrDefault(node => !node.IsReadOnly)?.Name ?? new NodeName("unknown"),
        RecoveryRecord.NoDirectory);

    private long VersionOf(GroupId group) =>
        (survivors.Meta.Placements.GetValueOrDefault(group)?.Version ?? 0) + NumberGap;

    private ReplicaPlacement PlacementOf(ReplicaSurvey hosted) =>
        new(hosted.Replica, hosted.Node, incarnations[hosted.Node]);

    private ReplicaPlacement NewOn(NodeName node) => new(new ReplicaId(NextReplica++), node, incarnations[node]);
}
