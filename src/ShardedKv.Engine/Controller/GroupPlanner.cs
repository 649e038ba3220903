using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Core.Controller;

/// <summary>Which groups there should be, and on which nodes, where nobody names them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GroupPlanner
{
    /// <summary>The nodes of the next group, one after the other the best beside those before it (<see cref="NodeLoads.Best"/>). The first, the preferred leader, is of
    /// these the one that leads the fewest groups.</summary>
    /// <returns>Null while too few nodes can be used.</returns>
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

    /// <summary>With groups = auto: as many groups as nodes, so that each node can lead one. What was ever formed counts, so that a group that somebody let
    /// leave is not formed again.</summary>
    /// <returns>Null when there are, or were, as many.</returns>
    public static JoinAuto? Missing(MetaState state, int replicationFactor) =>
        Missing(state, replicationFactor, ControllerFacts.None);

    /// <summary>A node that is away or stopping gets no group, because the node that has come may be its successor.
    /// </summary>
    private static JoinAuto? Missing(MetaState state, int replicationFactor, ControllerFacts facts)
    {
        var remaining = state.VotingNodes.Keys.Except(state.Draining()).ToList();
        var nodes = remaining.Count;
        var missing = remaining.Count(facts.IsRunning) - (state.NextGroup - 1 - GivenUp(state));
        return missing > 0
            ? new JoinAuto(Math.Min(missing, OperationRules.GroupsMax), Math.Min(replicationFactor, nodes))
            : null;
    }

    /// <summary>The groups of the cluster's own joins that failed, and that no operator has cancelled. They are formed
    /// again. The ledger forgets old operations, which limits how often that happens.</summary>
    private static int GivenUp(MetaState state) => state.Operations
        .Where(join => join is { Outcome: OperationRefused, Formed: [var first, ..] }
            && join.Id == StepId.Of(state, "auto", first.Value)
            && !state.Operations.Any(other => other.Body is Cancel cancel && cancel.Operation == join.Id))
        .Sum(join => join.Formed.Length);

    /// <summary>While no operation is pending. The id is of the next group's number and of nobody's epoch: what two directors submit, or one for two nodes
    /// that come at once, is one operation.</summary>
    /// <remarks>It waits for nodes that are away. A group that was formed on them could be given shards and have no majority to serve them.
    /// It also waits until the copies of a failed join are dropped, or each new try would add to them.
    /// A node that has only standbys gets no group, because it would vote there.</remarks>
    internal static SubmitOperation? Next(MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        if (!settings.GroupsAuto || facts.SteadyFor < settings.GrowsAfter
            || facts.CopiesFor > state.LastConfiguration().Number
            || Missing(state, settings.ReplicationFactor, facts) is not { } join
            || (new NodeLoads(state, settings, facts) is var loads && loads.Usable.Length < join.Replicas)
            || state.Placements.Values.Any(loads.AwaitsTwoVoters)
            || OperationRules.FaultOnSubmission(state, join) is not null)
        {
            return null;
        }

        // A recovery or an operator can end this join before it has formed a group. Submitting it again would change
        // nothing, and would keep the controller from its later steps for ever.
        var id = StepId.Of(state, "auto", state.NextGroup);
        return state.OperationOf(id) is null ? new SubmitOperation(id, join) : null;
    }
}
