using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Computes the controller's step for a replica that has to be removed when no node is free to take its successor.
/// </summary>
internal sealed class ReplicaDrops(MetaState state, PlannerSettings settings, ControllerFacts facts, NodeLoads loads)
{
    public DropReplica? Next(PlacedGroup[] groups) => groups
        .Where(group => group.Fact is not null)
        .Select(group => group.IsShrinking ? GiveUpVote(group.Placement)
            : group.IsChanging ? CancelReplacement(group) ?? StopGrowing(group)
            : group.Placement.Replicas.Length > GroupSizes.TolerantMin
                ? Shrink(group.Placement) ?? GiveUpVote(group.Placement)
                : GiveUpVote(group.Placement) ?? Shrink(group.Placement))
        .FirstOrDefault(drop => drop is not null);

    /// <summary>
    /// Cancels a replacement whose new node was lost before its replica could vote. The old replica stays.
    /// </summary>
    private DropReplica? CancelReplacement(PlacedGroup group)
    {
        // The meta group need not wait for a drained replica's successor, because it can shrink instead.
        var canShrink = group.Placement.Group == MetaState.MetaGroup
            && group.Placement.Replicas.Any(replica => replica.IsLeaving && loads.IsDraining(replica.Node))
            && group.Placement.Staying.Count() > DrainRules.ReplicasNeeded(state, group.Placement);
        var coming = group.Placement.Staying.FirstOrDefault(replica => group.IsJoining(replica)
            && (loads.IsLost(replica) || (canShrink && loads.IsTooLongGoneForCopy(replica.Node))
                || (loads.IsDraining(replica.Node) && !IsUp(replica))));

        // After a recovery, a read-only node may be handing a group over. It must not keep its vote.
        var kept = group.Placement.Replicas.FirstOrDefault(replica =>
            replica.IsLeaving && !group.IsJoining(replica) && !state.IsReadOnly(replica.Node)
            && (IsUp(replica) || TakesBackWhenDown(group.Placement, replica)));
        return coming is null || kept is null ? null : Drop(group.Placement, coming, kept);
    }

    /// <summary>The meta group takes back a drained replica, because only then can it shrink without it. A large one
    /// takes back a lost replica too, which would otherwise count with its successor as the loss of two voters.
    /// </summary>
    private bool TakesBackWhenDown(Placement placement, ReplicaPlacement replica) =>
        placement.Group == MetaState.MetaGroup && (loads.IsDraining(replica.Node)
            || (loads.IsLost(replica) && placement.Staying.Count() > GroupSizes.TolerantMin));

    /// <summary>Cancels the addition of a replica whose node is down and being drained. A standby that was to be
    /// promoted with it does not become a second voter.</summary>
    private DropReplica? StopGrowing(PlacedGroup group)
    {
        var placement = group.Placement;
        var coming = placement.Replicas.FirstOrDefault(
            replica => group.IsJoining(replica) && loads.IsDraining(replica.Node) && !IsUp(replica));
        var partner = settings.SecondNodeVotes || !MayDropTwo(placement)
            ? null
            : placement.Replicas.FirstOrDefault(replica => replica != coming && group.IsJoining(replica));
        return coming is not null && !placement.Replicas.Any(replica => replica.IsLeaving)
            && (partner is not null || placement.Replicas.Length > DrainRules.ReplicasNeeded(state, placement)
                || NextToGo(placement) == coming)
            ? Drop(placement, coming, kept: null) with { AlsoDropped = partner?.Replica }
            : null;
    }

    private DropReplica? GiveUpVote(Placement placement)
    {
        if (facts.MayStopTogether || IsInDoubt(placement) || NextToGo(placement) is not { } dropped)
        {
            return null;
        }

        var rest = placement with { Replicas = placement.Replicas.Remove(dropped) };
        var second = MayDropTwo(placement) ? NextToGo(rest) : null;
        return Drop(placement, dropped, kept: null) with { AlsoDropped = second?.Replica };
    }

    private ReplicaPlacement? NextToGo(Placement placement) =>
        ScaleIn.Next(state, placement, IsUp, facts.Stopping.Contains);

    /// <summary>Whether the group can go from three voters to one without having two in between.</summary>
    private bool MayDropTwo(Placement placement) =>
        state.FeatureLevel >= FeatureLevels.Switchovers && placement.Staying.Count() == GroupSizes.TolerantMin;

    /// <summary>
    /// Shrinks the meta group for a drain, at most to the size of the data groups. A replica that is down is dropped
    /// first, so that the smaller group is no weaker than it must be.
    /// </summary>
    private DropReplica? Shrink(Placement placement)
    {
        var replicas = placement.Replicas;
        if (placement.Group != MetaState.MetaGroup || IsInDoubt(placement)
            || replicas.FirstOrDefault(replica => loads.IsDraining(replica.Node)) is not { } drained
            || replicas.Length <= DrainRules.ReplicasNeeded(state, placement))
        {
            return null;
        }

        var dropped = IsUp(drained) ? replicas.FirstOrDefault(replica => !IsUp(replica)) ?? drained : drained;
        return Drop(placement, dropped, kept: null);
    }

    private bool IsInDoubt(Placement placement) =>
        placement.Replicas.Any(replica => facts.Unconfirmed.Contains(replica.Node));

    private bool IsUp(ReplicaPlacement replica) => !loads.IsLost(replica) && !facts.GoneFor.ContainsKey(replica.Node);

    private DropReplica Drop(Placement placement, ReplicaPlacement dropped, ReplicaPlacement? kept) => new(
        StepId.OfAttempt(state, settings, $"drop {dropped.Replica} {kept?.Replica}"),
        state.Epoch,
        placement.Group,
        placement.Version,
        dropped.Replica,
        kept?.Replica);
}
