using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Chooses where the next new replica goes, for <see cref="MemberPlanner"/>. Each public method covers one
/// reason for adding a replica, and returns null if it finds nothing to do.</summary>
internal sealed class PlacementChanges(
    MetaState state, PlannerSettings settings, NodeLoads loads, PlacedGroup[] groups)
{
    private readonly int led = groups.Count(group => group.IsChanging && group.Fact is not null);
    private readonly int leaderless = groups.Count(group => group.IsChanging && group.Fact is null);

    /// <summary>Replaces the first replica that has to go. In a group with a change in progress, it replaces only the
    /// incoming replica, which would block that change, unless the change only removes voters.</summary>
    public PlaceReplica? Replace(Func<ReplicaPlacement, bool> mustGo)
    {
        foreach (var group in groups)
        {
            // The leader goes last. By then it can hand over to a replica that stays, which spares an election.
            var goes = group.Placement.Staying.OrderBy(replica => replica.Replica == group.Fact?.Leader)
                .FirstOrDefault(replica => mustGo(replica)
                    && (!group.IsChanging || group.IsJoining(replica) || group.IsShrinking));
            if (goes is not null && (group.IsChanging || IsBelowChangeLimit(group))
                && Place(group.Placement, goes) is { } place)
            {
                return place;
            }
        }

        return null;
    }

    /// <summary>Replaces a new replica that cannot get its copy because its node is full or unreachable, if another
    /// node can take it. Otherwise a drain would wait until that node is replaced.</summary>
    public PlaceReplica? ReplaceStuck() => groups
        .Where(group => group.Fact is not null && loads.Usable.Any(node =>
            loads.TakesCopies(node.Name) && !Has(group.Placement, node)))
        .SelectMany(group => group.Placement.Staying
            .Where(replica => group.IsJoining(replica)
                && (loads.RefusesCopies(replica.Node) || loads.IsTooLongGoneForCopy(replica.Node)))
            .Select(replica => Place(group.Placement, replica)))
        .FirstOrDefault(place => place is not null);

    /// <summary>Gives the only vote of the first group that has an heir to its standby on that node.</summary>
    public PlaceReplica? SwitchOver(Func<PlacedGroup, NodeRecord?> heirOf) => (
        from @group in groups
        where @group.Fact is not null && @group.Placement.Replicas.Length == 1 && IsBelowChangeLimit(@group)
        let heir = heirOf(@group)
        where heir is not null
        select Place(@group.Placement, heir, @group.Placement.Replicas[0].Replica)).FirstOrDefault();

    /// <summary>Adds a replica to the first group that has too few, if a running node can take it.</summary>
    public PlaceReplica? AddMissing() => groups
        .Where(group => MayChange(group) && group.Placement.Staying.Count() < loads.SizeOf(group.Placement)
            && !state.Left.ContainsKey(group.Placement.Group))
        .Select(group => group.Placement)
        .Select(placement => loads.AwaitsTwoVoters(placement) ? TowardsThreeVoters(placement) : Place(placement, null))
        .FirstOrDefault(place => place is not null && loads.IsRunning(place.Node));

    /// <summary>Moves a replica from a zone that has several of its group to a zone with fewer. A rollout leaves such
    /// groups behind when a zone had no free node at the time.</summary>
    public PlaceReplica? AcrossZones() => (
        from @group in groups
        where MayChange(@group) && !state.Left.ContainsKey(@group.Placement.Group)
        let placement = @group.Placement
        from replica in placement.Staying.OrderBy(replica => replica.Replica == @group.Fact!.Leader)
        where loads.IsUsable(replica)
        let others = NodesOf(placement).Where(node => node.Name != replica.Node).ToArray()
        let crowd = NodeLoads.InZoneOf(state.Nodes[replica.Node], others)
        where crowd > 0
        let to = loads.Best(
            others, node => node.Zone.Length > 0 && !Has(placement, node) && loads.TakesCopies(node.Name))
        where to is not null && NodeLoads.InZoneOf(to, others) < crowd
        select Place(placement, to, replica.Replica)).FirstOrDefault();

    /// <summary>Moves a replica to a node that has at least two fewer, trying the fullest and the emptiest nodes first.
    /// Each move lowers the sum of the squared counts, so the moves terminate.</summary>
    /// <remarks>No move puts a group into fewer zones, and g0 is never moved. Neither is a single voter, because its
    /// cluster must be able to lose the second node.</remarks>
    public PlaceReplica? EvenOut()
    {
        var on = groups.Where(group => MayChange(group) && NodeLoads.IsBalanced(state, group.Placement.Group))
            .Where(group => !loads.AwaitsTwoVoters(group.Placement))
            .SelectMany(group => group.Placement.Staying.Select(replica => (group.Placement, Replica: replica)))
            .ToLookup(placed => placed.Replica.Node);
        var emptiestFirst = loads.Usable.Where(node => loads.TakesCopies(node.Name))
            .OrderBy(node => loads.HeldBy(node.Name)).ToArray();
        foreach (var from in loads.Usable.OrderByDescending(node => loads.HeldBy(node.Name)))
        {
            foreach (var to in emptiestFirst.TakeWhile(node => loads.HeldBy(from.Name) - loads.HeldBy(node.Name) >= 2))
            {
                foreach (var (placement, replica) in on[from.Name])
                {
                    if (!Has(placement, to) && !MakesZonesWorse(placement, from, to))
                    {
                        return Place(placement, to, replica.Replica);
                    }
                }
            }
        }

        return null;
    }

    /// <summary>Grows a group from one voter to three. Two standbys catch up first, and are then promoted together,
    /// so that the group can lose either at any moment. Lower feature levels promote one at a time.</summary>
    private PlaceReplica? TowardsThreeVoters(Placement placement)
    {
        var running = loads.Usable.Where(node => !Has(placement, node) && loads.TakesCopies(node.Name)).ToList();
        var standbys = running.Select(placement.StandbyOn).OfType<ReplicaPlacement>().ToList();
        if (standbys.Count >= 2 || placement.Standbys.Count() >= MetaRules.ReplicasMax)
        {
            return PromoteTwo(placement, standbys.FindAll(loads.HasCaughtUp));
        }

        var others = NodesOf(placement).Concat(standbys.Select(standby => state.Nodes[standby.Node])).ToList();
        return loads.Best(others, node => running.Contains(node) && !others.Contains(node)) is { } best
            ? Place(placement, best, instead: null, isStandby: true)
            : null;
    }

    private PlaceReplica? PromoteTwo(Placement placement, List<ReplicaPlacement> caughtUp)
    {
        if (caughtUp.Count < 2 || Place(placement, null) is not { } first)
        {
            return null;
        }

        NodeRecord[] voters = [.. NodesOf(placement), state.Nodes[first.Node]];
        var second = loads.Best(
            voters, node => !voters.Contains(node) && caughtUp.Contains(placement.StandbyOn(node)!));
        return state.FeatureLevel < FeatureLevels.Switchovers
            ? first
            : first with { AlsoPromoted = placement.StandbyOn(second!)!.Replica };
    }

    private bool MayChange(PlacedGroup group) =>
        !group.IsChanging && group.Fact is not null && IsBelowChangeLimit(group);

    private bool IsBelowChangeLimit(PlacedGroup group) =>
        (group.Fact is null ? leaderless : led) < MemberPlanner.ChangesMax;

    private bool MakesZonesWorse(Placement placement, NodeRecord from, NodeRecord to)
    {
        var others = NodesOf(placement).Where(node => node.Name != from.Name).ToArray();
        return NodeLoads.InZoneOf(to, others) > NodeLoads.InZoneOf(from, others);
    }

    private PlaceReplica? Place(Placement placement, ReplicaPlacement? instead)
    {
        if (placement.Replicas.Length >= PlacementSteps.PlacedReplicasMax)
        {
            return null;
        }

        var others = NodesOf(placement).Where(node => node.Name != instead?.Node).ToArray();
        var best = loads.Best(others, node => placement.StandbyOn(node) is { } standby && loads.HasCaughtUp(standby))
            ?? loads.Best(others, node => !Has(placement, node));
        return best is null ? null : Place(placement, best, instead?.Replica);
    }

    private PlaceReplica Place(Placement placement, NodeRecord node, ReplicaId? instead, bool isStandby = false)
    {
        var step = $"{(isStandby ? "standby" : "place")} {placement.Group} {node.Name} {instead}";
        var id = StepId.OfAttempt(state, settings, step);
        return new PlaceReplica(id, state.Epoch, placement.Group, placement.Version, node.Name, instead)
        {
            IsStandby = isStandby,
        };
    }

    private static bool Has(Placement placement, NodeRecord node) =>
        placement.Replicas.Any(replica => replica.Node == node.Name && replica.Incarnation == node.Incarnation);

    private IEnumerable<NodeRecord> NodesOf(Placement placement) =>
        placement.Staying.Select(replica => state.Nodes.GetValueOrDefault(replica.Node)).OfType<NodeRecord>();
}
