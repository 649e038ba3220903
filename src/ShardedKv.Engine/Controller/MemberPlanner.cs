using ShardedKv.Core.Requests;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Chooses the next change to a group's placement. It replaces replicas that are lost or on draining nodes,
/// and adds missing ones. With <c>groups = auto</c>, it also spreads replicas evenly over zones and nodes.</summary>
/// <remarks>A placement is only the desired membership, which the group's leader then carries out
/// (<see cref="Members.GroupMembers"/>). Each group has one change at a time, and only a few groups change at once. A
/// change never waits for a shard hand-off.</remarks>
internal static class MemberPlanner
{
    /// <summary>The most groups that may have a change in progress, since each change copies all of a group's data.
    /// Groups without a known leader have a separate limit of the same size. They copy nothing and may be stuck for
    /// long, so they must not block the others.</summary>
    public const int ChangesMax = 8;

    /// <summary>Returns the most urgent change of a placement.</summary>
    /// <returns>Null if there is nothing to do until the state or the facts change.</returns>
    public static MetaCommand? Next(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        PlacedGroup[] groups =
            [.. state.Placements.Values.Select(
                placement => new PlacedGroup(placement, facts.Members.GetValueOrDefault(placement.Group)))];
        var loads = new NodeLoads(state, settings, facts);
        var changes = new PlacementChanges(state, settings, loads, groups);
        var isSingle = state.Placements.GetValueOrDefault(MetaState.MetaGroup) is { Replicas.Length: 1 };

        // The move of an only vote cannot be taken back if the new node turns out to be gone for good.
        var drainsWait = isSingle && (facts.MayStopTogether
            || loads.Usable.Any(node => !facts.IsRunning(node.Name) || facts.Unconfirmed.Contains(node.Name)));
        return (MetaCommand?)Removal(state, settings, loads, groups)
            ?? changes.Replace(loads.IsLost)
            ?? (drainsWait ? null : changes.Replace(replica => loads.IsDraining(replica.Node)))
            ?? changes.SwitchOver(new Switchovers(state, facts, loads).Heir)
            ?? changes.ReplaceStuck()
            ?? new ReplicaDrops(state, settings, facts, loads).Next(groups)
            ?? (MetaCommand?)changes.AddMissing()
            ?? (settings.GroupsAuto && facts.SteadyFor >= settings.GrowsAfter
                ? changes.AcrossZones() ?? changes.EvenOut()
                : null);
    }

    /// <summary>Removes a leaving replica from its placement once the group's membership no longer includes
    /// it. If one voter remains, the replica stays as its standby.</summary>
    private static RemoveReplica? Removal(
        MetaState state, PlannerSettings settings, NodeLoads loads, PlacedGroup[] groups)
    {
        foreach (var group in groups)
        {
            if (group.Placement.Replicas.FirstOrDefault(replica => replica.IsLeaving && group.HasRemoved(replica))
                is { } leaving)
            {
                var placement = group.Placement;
                var request = StepId.Of(state, settings, $"remove {leaving.Replica}", placement.Version);
                return new RemoveReplica(request, state.Epoch, placement.Group, placement.Version, leaving.Replica)
                {
                    BecomesStandby = state.FeatureLevel >= FeatureLevels.Switchovers
                        && loads.AwaitsTwoVoters(placement) && !loads.IsLost(leaving),
                };
            }
        }

        return null;
    }
}
