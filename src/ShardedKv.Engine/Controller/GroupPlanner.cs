using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Decides how many groups to form, and on which nodes, when no operator names them.</summary>
internal static class GroupPlanner
{
    /// <summary>Chooses the nodes of the next group one at a time with <see cref="NodeLoads.Best"/>. The first node of
    /// the result is the preferred leader: the chosen node that is the preferred leader of the fewest groups.</summary>
    /// <returns>Null while too few nodes are usable.</returns>
    internal static ImmutableArray<NodeName>? NodesOf(NodeLoads loads, int replicas)
    {
        if (loads.Usable.Length < replicas)
        {
            return null;
        }

        var led = loads.Balanced.CountBy(placement => placement.Staying.First().Node).ToDictionary();
        var chosen = new List<NodeRecord>(replicas);
        while (chosen.Count < replicas)
        {
            chosen.Add(loads.Best(chosen, node => !chosen.Contains(node))!);
        }

        var leader = chosen.OrderBy(node => led.GetValueOrDefault(node.Name)).First();
        return [leader.Name, .. chosen.Where(node => node != leader).Select(node => node.Name)];
    }

    /// <summary>Returns the join that gives the cluster as many groups as nodes, so that each node can lead one. It is
    /// used with <c>groups = auto</c>. Every group that was ever formed counts, so a group that an operator has removed
    /// is not formed again.</summary>
    /// <returns>Null if the cluster has, or has had, enough groups.</returns>
    public static JoinAuto? Missing(MetaState state, int replicationFactor) =>
        Missing(state, replicationFactor, ControllerFacts.None);

    /// <summary>Counts only running nodes. A node that is unreachable or stopping gets no group, because a node that
    /// has just joined may be its replacement.</summary>
    private static JoinAuto? Missing(MetaState state, int replicationFactor, ControllerFacts facts)
    {
        var remaining = state.VotingNodes.Keys.Except(state.Draining()).ToList();
        var nodes = remaining.Count;
        var missing = remaining.Count(facts.IsRunning) - (state.NextGroup - 1 - CountFailedGroups(state));
        return missing > 0
            ? new JoinAuto(Math.Min(missing, OperationRules.GroupsMax), Math.Min(replicationFactor, nodes))
            : null;
    }

    /// <summary>Counts the groups of automatic joins that failed without an operator cancelling them. These groups are
    /// formed again. The ledger forgets old operations, which limits how often that happens.</summary>
    private static int CountFailedGroups(MetaState state) => state.Operations
        .Where(join => join is { Outcome: OperationRefused, Formed: [var first, ..] }
            && join.Id == StepId.Of(state, "auto", first.Value)
            && !state.Operations.Any(other => other.Body is Cancel cancel && cancel.Operation == join.Id))
        .Sum(join => join.Formed.Length);

    /// <summary>Submits an automatic join if groups are missing. Call it only while no operation is pending.</summary>
    /// <remarks>
    /// <para>The request ID depends on the next group's number and not on the epoch. So two controllers, or one that
    /// sees two nodes join at once, submit the same operation.</para>
    /// <para>The join waits for unreachable nodes, because a group on them could be given shards without having a
    /// majority to serve them. It also waits until the copies of a failed join are dropped, or each retry would add to
    /// them. A node that has only standbys gets no group before they vote, because it would vote in that
    /// group.</para>
    /// </remarks>
    internal static SubmitOperation? Next(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        if (!settings.GroupsAuto || facts.SteadyFor < settings.GrowsAfter
            || facts.CopiesFor > state.LastConfiguration().Number
            || Missing(state, settings.ReplicationFactor, facts) is not { } join
            || (new NodeLoads(state, settings, facts) is var loads && loads.Usable.Length < join.Replicas)
            || loads.AwaitsPromotions
            || OperationRules.RefusalOnSubmission(state, join) is not null)
        {
            return null;
        }

        // A recovery or an operator can end this join before it has formed a group. Submitting it again would change
        // nothing, and would keep the controller from its later steps for ever.
        var id = StepId.Of(state, "auto", state.NextGroup);
        return state.OperationOf(id) is null ? new SubmitOperation(id, join) : null;
    }
}
