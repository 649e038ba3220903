using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>The nodes as a planner sees them: who may get a replica or a leadership, and how many replicas each has. Leaving replicas, g0 and groups
/// that have left do not count.</summary>
internal sealed class NodeLoads
{
    private readonly MetaState state;
    private readonly DirectorSettings settings;
    private readonly ControllerFacts facts;
    private readonly ImmutableSortedSet<NodeName> draining;
    private readonly Dictionary<NodeName, int> held;
    private readonly HashSet<(NodeName, IncarnationId)> usable;
    private readonly bool areFine;
    private readonly int running;

    public NodeLoads(MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        (this.state, this.settings, this.facts) = (state, settings, facts);
        draining = state.Draining();
        Balanced = [.. state.Placements.Values.Where(placement => IsBalanced(state, placement.Group))];
        held = Balanced.SelectMany(placement => placement.Staying).CountBy(replica => replica.Node).ToDictionary();
        Usable =
        [
            .. state.VotingNodes.Values.Where(node =>
                !draining.Contains(node.Name) && !IsAway(node.Name) && node.Incarnation != RecoveryRecord.NoDirectory
                && !facts.Stopping.Contains(node.Name)),
        ];
        running = Usable.Count(node => facts.IsRunning(node.Name));
        areFine = facts.Disks.Values.All(disk => !disk.IsWorseThan(DiskReport.Fine));
        usable = [.. Usable.Select(node => (node.Name, node.Incarnation))];
    }

    /// <summary>The placements that are spread evenly.</summary>
    public ImmutableArray<Placement> Balanced { get; }

    /// <summary>Neither read-only nor drained nor away nor full nor stopping, in the order of their names.</summary>
    public ImmutableArray<NodeRecord> Usable { get; }

    /// <inheritdoc cref="GroupSizes.Of"/>
    public int SizeOf(Placement placement) => GroupSizes.Of(state, placement, settings.ReplicasWanted, running);

    /// <summary>The group has one voter, and takes more only when it can have three.</summary>
    public bool AwaitsTwoVoters(Placement placement) => !settings.SecondNodeVotes && placement.Staying.Count() == 1
        && SizeOf(placement) >= GroupSizes.TolerantMin && !state.Left.ContainsKey(placement.Group);

    /// <inheritdoc cref="ControllerFacts.CaughtUp"/>
    public bool HasCaughtUp(ReplicaPlacement replica) => facts.CaughtUp.Contains(replica.Replica);

    public int HeldBy(NodeName node) => held.GetValueOrDefault(node);

    public bool IsDraining(NodeName node) => draining.Contains(node);

    /// <inheritdoc cref="ControllerFacts.IsRunning"/>
    public bool IsRunning(NodeName node) => facts.IsRunning(node);

    /// <summary>The node runs, and no copy has lately been too large for its disk.</summary>
    public bool TakesCopies(NodeName node) => IsRunning(node) && !RefusesCopies(node);

    public bool RefusesCopies(NodeName node) => facts.Disks.GetValueOrDefault(node).RefusesCopies;

    /// <summary>The replica will not come back: its node is gone for too long, or lost the data directory that had it.</summary>
    public bool IsLost(ReplicaPlacement replica) =>
        !state.Nodes.TryGetValue(replica.Node, out var node) || node.Incarnation != replica.Incarnation
        || node.Incarnation == RecoveryRecord.NoDirectory
        || facts.GoneFor.GetValueOrDefault(node.Name) >= settings.ReplaceAfter;

    /// <summary>The replica is on a node that can be used, and still there.</summary>
    public bool IsUsable(ReplicaPlacement replica) => usable.Contains((replica.Node, replica.Incarnation));

    /// <summary>It is there, and has not come back just now.</summary>
    public bool IsSettled(NodeName node) => !facts.GoneFor.ContainsKey(node) && (!facts.BackFor.TryGetValue(node, out var back) || back >= settings.SettledAfter);

    public bool MayLead(Placement placement, ReplicaPlacement replica) =>
        IsUsable(replica) && IsSettled(replica.Node) && !HoldsUp(placement, replica)
        && FitOf(placement, replica) == LeaderFit.Good;

    /// <summary>A node that has only just come back is compared with too, so that no leader goes to a worse place for
    /// those few seconds.</summary>
    public LeaderFit FitOf(Placement placement, ReplicaPlacement replica) => facts.Preference?.FitOf(
        state, placement, replica.Node, rival => IsUsable(rival) && IsRunning(rival.Node) && !HoldsUp(placement, rival))
        ?? LeaderFit.Good;

    /// <summary>As its group's leader it would hand over at once, to one of those whose disks are much better.</summary>
    public bool HoldsUp(Placement placement, ReplicaPlacement replica)
    {
        if (areFine)
        {
            return false;
        }

        var disks = new GroupDisks(placement.Staying.ToImmutableDictionary(each => each.Replica, each => facts.Disks.GetValueOrDefault(each.Node, DiskReport.Fine)));
        return disks.HoldsUp(replica.Replica, Membership.Of(placement.Staying.Select(each => each.Replica)));
    }

    /// <summary>Where a replica beside <paramref name="others"/> goes: to as many zones as can be, then where the fewest replicas are, then by name. A node that
    /// names no zone is one by itself. A node that has only just gone away, or had no room for a copy, comes last.</summary>
    /// <returns>Null when there is no such node.</returns>
    public NodeRecord? Best(IReadOnlyCollection<NodeRecord> others, Func<NodeRecord, bool> may) => Usable
        .Where(may)
        .OrderBy(node => !IsRunning(node.Name))
        .ThenBy(node => RefusesCopies(node.Name))
        .ThenBy(node => InZoneOf(node, others))
        .ThenBy(node => HeldBy(node.Name))
        .FirstOrDefault();

    public static int InZoneOf(NodeRecord node, IEnumerable<NodeRecord> others) =>
        node.Zone.Length == 0 ? 0 : others.Count(other => other.Zone == node.Zone);

    public static bool IsBalanced(MetaState state, GroupId group) => group != MetaState.MetaGroup && !state.Left.ContainsKey(group);

    /// <summary>A new replica on this node is no longer waited for. With replace-after off, it always is.</summary>
    public bool MissesItsCopy(NodeName node) => settings.ReplaceAfter is not null && IsSilent(node);

    /// <summary>Nothing has been heard of the node for so long that it gets no new replica.</summary>
    private bool IsSilent(NodeName node) => facts.GoneFor.GetValueOrDefault(node) is var gone
        && (gone >= settings.AwayAfter || gone >= settings.ReplaceAfter);

    private bool IsAway(NodeName node) =>
        IsSilent(node) || facts.Disks.GetValueOrDefault(node, DiskReport.Fine) is { HasRoom: false };
}
