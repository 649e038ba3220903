using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Decides when a group's only voter changes places with a standby. It does so when its node stops in order,
/// because the store cannot tell a restart from the last step of a rollout. Both replicas keep their data.</summary>
/// <remarks>All only votes belong on one node, or the cluster could lose neither of two. So none leaves before all can,
/// and the data groups follow the meta group, which also completes a switchover that was interrupted.</remarks>
internal sealed class Switchovers(MetaState state, ControllerFacts facts, NodeLoads loads)
{
    /// <summary>Returns the node whose standby is to get the vote of a group with one voter, or null if the vote
    /// stays.</summary>
    public NodeRecord? Heir(PlacedGroup group)
    {
        var (placement, voter) = (group.Placement, group.Placement.Replicas[0].Node);
        if (state.FeatureLevel < FeatureLevels.Switchovers || !placement.Standbys.Any())
        {
            return null;
        }

        // A leader that could not save its placement may have repeated an earlier switchover after a restart.
        if (group.Fact?.PlacementVersion >= placement.Version
            && placement.Standbys.FirstOrDefault(one => group.Fact.Members.HasVoter(one.Replica)) is { } actual)
        {
            return state.Nodes[actual.Node];
        }

        var home = OnlyVoterOf(state.Placements[MetaState.MetaGroup]);
        return loads.Best([], node => node.Name == home && CanTakeOver(node, placement))
            ?? (facts.Stopping.Contains(voter) && !facts.MayStopTogether ? HeirOfAll(voter) : null);
    }

    private static NodeName? OnlyVoterOf(Placement placement) =>
        placement.Staying.ToList() is [var only] ? only.Node : null;

    private NodeRecord? HeirOfAll(NodeName voter) => loads.Best([], node => !facts.Unconfirmed.Contains(node.Name)
        && state.Placements.Values.Where(placement => OnlyVoterOf(placement) == voter)
            .All(placement => CanTakeOver(node, placement)));

    private bool CanTakeOver(NodeRecord node, Placement placement) =>
        loads.IsRunning(node.Name) && placement.StandbyOn(node) is { } standby && loads.HasCaughtUp(standby);
}
