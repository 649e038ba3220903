using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Controller;

/// <summary>Tells the planners which nodes may get a replica or a leadership, and how many replicas each node has. The
/// counts leave out leaving replicas, g0, and groups that have left.</summary>
internal sealed class NodeLoads
{
    private readonly MetaState state;
    private readonly PlannerSettings settings;
    private readonly ControllerFacts facts;
    private readonly ImmutableSortedSet<NodeName> draining;
    private readonly Dictionary<NodeName, int> held;
    private readonly HashSet<(NodeName, DirectoryId)> usable;
    private readonly bool areDisksFine;
    private readonly int running;

    public NodeLoads(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        (this.state, this.settings, this.facts) = (state, settings, facts);
        draining = state.Draining();
        Balanced = [.. state.Placements.Values.Where(placement => IsBalanced(state, placement.Group))];
        held = Balanced.SelectMany(placement => placement.Staying).CountBy(replica => replica.Node).ToDictionary();
        Usable =
        [
            .. state.VotingNodes.Values.Where(node =>
                !draining.Contains(node.Name) && !IsUnavailable(node.Name)
                    && node.Incarnation != RecoveryRecord.NoDirectory
                && !facts.Stopping.Contains(node.Name)),
        ];
        running = Usable.Count(node => facts.IsRunning(node.Name));
        areDisksFine = facts.Disks.Values.All(disk => !disk.IsWorseThan(DiskReport.Fine));
        usable = [.. Usable.Select(node => (node.Name, node.Incarnation))];
    }

    /// <summary>The placements that are spread evenly, which are those of the data groups that have not left.</summary>
    public ImmutableArray<Placement> Balanced { get; }

    /// <summary>The nodes that may get a replica, sorted by name. It leaves out nodes that are read-only, draining,
    /// stopping, full, unreachable for too long, or given up by a recovery.</summary>
    public ImmutableArray<NodeRecord> Usable { get; }

    /// <inheritdoc cref="GroupSizes.Of"/>
    public int SizeOf(Placement placement) => GroupSizes.Of(state, placement, settings.ReplicasWanted, running);

    /// <summary>Whether the group has one voter, and takes more only when it can have three.</summary>
    public bool AwaitsTwoVoters(Placement placement) => !settings.SecondNodeVotes && placement.Staying.Count() == 1
        && SizeOf(placement) >= GroupSizes.TolerantMin && !state.Left.ContainsKey(placement.Group);

    /// <summary>Whether some group still has one voter that is to get company. A group that is formed meanwhile could
    /// give a vote to a standby that has just been lost.</summary>
    public bool AwaitsPromotions => state.Placements.Values.Any(placement => AwaitsTwoVoters(placement)
        || (placement.Staying.Count() > 1
            && facts.Members.GetValueOrDefault(placement.Group) is { Members.Voters.Length: 1 }));

    /// <inheritdoc cref="ControllerFacts.CaughtUp"/>
    public bool HasCaughtUp(ReplicaPlacement replica) => facts.CaughtUp.Contains(replica.Replica);

    public int HeldBy(NodeName node) => held.GetValueOrDefault(node);

    public bool IsDraining(NodeName node) => draining.Contains(node);

    /// <inheritdoc cref="ControllerFacts.IsRunning"/>
    public bool IsRunning(NodeName node) => facts.IsRunning(node);

    /// <summary>Whether the node is running, and no copy has recently been too large for its disk.</summary>
    public bool TakesCopies(NodeName node) => IsRunning(node) && !RefusesCopies(node);

    public bool RefusesCopies(NodeName node) => facts.Disks.GetValueOrDefault(node).RefusesCopies;

    /// <summary>Whether the replica will not come back, because its node has left, has been unreachable for too long,
    /// or has lost the replica's data directory.</summary>
    public bool IsLost(ReplicaPlacement replica) =>
        !state.Nodes.TryGetValue(replica.Node, out var node) || node.Incarnation != replica.Incarnation
        || node.Incarnation == RecoveryRecord.NoDirectory
        || facts.GoneFor.GetValueOrDefault(node.Name) >= settings.ReplaceAfter;

    /// <summary>Whether the replica's node is usable and still has the replica's data directory.</summary>
    public bool IsUsable(ReplicaPlacement replica) => usable.Contains((replica.Node, replica.Incarnation));

    /// <summary>Whether the node is reachable and has not just come back.</summary>
    public bool IsSettled(NodeName node) => !facts.GoneFor.ContainsKey(node)
        && (!facts.BackFor.TryGetValue(node, out var back) || back >= settings.SettledAfter);

    public bool MayLead(Placement placement, ReplicaPlacement replica) =>
        IsUsable(replica) && IsSettled(replica.Node) && !HasWorseDisk(placement, replica)
        && FitOf(placement, replica) == LeaderFit.Good;

    /// <summary>Rates the replica as its group's leader. Nodes that have only just come back count as rivals too, so
    /// that no leader moves to a worse node for those few seconds.</summary>
    public LeaderFit FitOf(Placement placement, ReplicaPlacement replica) => facts.Preference?.FitOf(
        state, placement, replica.Node,
        rival => IsUsable(rival) && IsRunning(rival.Node) && !HasWorseDisk(placement, rival))
        ?? LeaderFit.Good;

    /// <summary>Whether the replica would hand over a leadership at once, because a majority of its group has much
    /// better disks.</summary>
    public bool HasWorseDisk(Placement placement, ReplicaPlacement replica)
    {
        if (areDisksFine)
        {
            return false;
        }

        var disks = new GroupDisks(placement.Staying.ToImmutableDictionary(
            each => each.Replica, each => facts.Disks.GetValueOrDefault(each.Node, DiskReport.Fine)));
        return disks.HoldsUp(replica.Replica, Membership.Of(placement.Staying.Select(each => each.Replica)));
    }

    /// <summary>Chooses the node for a replica that joins <paramref name="others"/>. It prefers the zone with the
    /// fewest of them, then the node with the fewest replicas, then the lowest name. A node without a zone counts as a
    /// zone of its own. A node that has just become unreachable, or had no space for a copy, comes last.</summary>
    /// <returns>Null if no usable node matches the predicate.</returns>
    public NodeRecord? Best(IReadOnlyCollection<NodeRecord> others, Func<NodeRecord, bool> may) => Usable
        .Where(may)
        .OrderBy(node => !IsRunning(node.Name))
        .ThenBy(node => RefusesCopies(node.Name))
        .ThenBy(node => InZoneOf(node, others))
        .ThenBy(node => HeldBy(node.Name))
        .FirstOrDefault();

    public static int InZoneOf(NodeRecord node, IEnumerable<NodeRecord> others) =>
        node.Zone.Length == 0 ? 0 : others.Count(other => other.Zone == node.Zone);

    public static bool IsBalanced(MetaState state, GroupId group) =>
        group != MetaState.MetaGroup && !state.Left.ContainsKey(group);

    /// <summary>Whether to stop waiting for a new replica on this unreachable node. Always false if
    /// <c>replace-after</c> is off.</summary>
    public bool IsTooLongGoneForCopy(NodeName node) => settings.ReplaceAfter is not null && IsSilent(node);

    /// <summary>Whether the node has been unreachable for so long that it gets no new replica.</summary>
    private bool IsSilent(NodeName node) => facts.GoneFor.GetValueOrDefault(node) is var gone
        && (gone >= settings.AwayAfter || gone >= settings.ReplaceAfter);

    private bool IsUnavailable(NodeName node) =>
        IsSilent(node) || facts.Disks.GetValueOrDefault(node, DiskReport.Fine) is { HasSpace: false };
}
