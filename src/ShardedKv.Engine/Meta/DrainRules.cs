using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Meta;

/// <summary>When nodes may be drained, and when they are.</summary>
internal static class DrainRules
{
    /// <summary>Nodes of one drain.</summary>
    private const int NodesMax = 64;

    /// <summary>On submission, and only then: nodes go by drains alone, and each counts those that are pending.</summary>
    /// <returns>Null when it may be taken.</returns>
    public static string? Fault(MetaState state, Drain drain)
    {
        if (state.FeatureLevel < FeatureLevels.Members)
        {
            return $"the cluster is at feature level {state.FeatureLevel}, and nodes are drained from level {FeatureLevels.Members} on: "
                + "not every node of it knows how replicas are replaced";
        }

        if (drain.Nodes.Length is < 1 or > NodesMax)
        {
            return $"a drain is of 1 to {NodesMax} nodes; this one is of {drain.Nodes.Length}";
        }

        var draining = state.Draining();
        if (drain.Retirement is not null)
        {
            // The node is gone either way, so its drain waits for enough nodes instead of being refused.
            return state.FeatureLevel < FeatureLevels.Deployments
                ? $"nodes are retired from feature level {FeatureLevels.Deployments} on"
                : drain.Nodes.Select(node => Fault(state, draining, node)).FirstOrDefault(fault => fault is not null);
        }

        // An operator may drain a node that the cluster is retiring already.
        ImmutableSortedSet<NodeName> asked =
            [.. Pending(state).Where(other => other.Drain.Retirement is null).SelectMany(other => other.Drain.Nodes)];
        return OperationRules.Twice(drain.Nodes)
            ?? drain.Nodes.Select(node => Fault(state, asked, node)).FirstOrDefault(fault => fault is not null)
            ?? (drain.Nodes.All(state.IsReadOnly)
                ? null
                : TooFew(state, [.. state.VotingNodes.Keys.Except(draining).Except(drain.Nodes)]));
    }

    public static IEnumerable<(Operation Operation, Drain Drain)> Pending(MetaState state) => state.Operations
        .Where(operation => operation is { IsPending: true, Body: Drain })
        .Select(operation => (operation, (Drain)operation.Body));

    /// <summary>Why the drains cannot end without the nodes that are down. Null if they can.</summary>
    public static string? TooFewRunning(MetaState state, IEnumerable<NodeName> down)
    {
        var remaining = state.VotingNodes.Keys.Except(state.Draining()).ToList();
        var missing = remaining.Intersect(down).ToList();
        return missing.Count > 0 && TooFew(state, [.. remaining.Except(missing)]) is { } fault
            ? $"{fault}; {string.Join(", ", missing)} cannot be reached, so start or replace "
                + $"{(missing.Count == 1 ? "that node" : "those nodes")} first"
            : null;
    }

    /// <summary>The meta group begins with a replica on every founder, and may shrink to the size of a data group.
    /// </summary>
    public static int ReplicasNeeded(MetaState state, Placement placement)
    {
        var replicas = placement.Staying.Count();
        if (placement.Group != MetaState.MetaGroup || state.FeatureLevel < FeatureLevels.Deployments)
        {
            return replicas;
        }

        var sizes = state.DataGroups().Select(group => state.Placements[group].Staying.Count());
        return Math.Min(replicas, sizes.DefaultIfEmpty(replicas).Max());
    }

    /// <summary>No placement names any of them, not even by a replica that is lost.</summary>
    public static bool IsDone(MetaState state, Drain drain) =>
        !state.Placements.Values.Any(placement => placement.Replicas.Any(replica => drain.Nodes.Contains(replica.Node)));

    /// <summary>All of it was done by an earlier drain, so that asking again changes nothing. Not for the log: it is judged at a node's door alone.</summary>
    public static bool WasDone(MetaState state, Drain drain) =>
        !drain.Nodes.IsEmpty && drain.Nodes.All(node => !state.Nodes.ContainsKey(node) && state.Drained.Any(drained => drained.Name == node));

    /// <summary>The nodes are of the cluster no more. A retired node is not remembered, so it may join again.</summary>
    public static MetaState Done(MetaState state, Drain drain)
    {
        var drained = state.Drained.AddRange(drain.Nodes
            .Where(node => drain.Retirement is null && state.Nodes.ContainsKey(node))
            .Select(node => new DrainedNode(node, state.Nodes[node].Incarnation)));
        return state with
        {
            Nodes = state.Nodes.RemoveRange(drain.Nodes),
            Drained = drained[Math.Max(0, drained.Length - MetaState.DrainedMax)..],
        };
    }

    private static string? Fault(MetaState state, ImmutableSortedSet<NodeName> draining, NodeName node)
    {
        if (draining.Contains(node))
        {
            return $"{node} is being drained";
        }

        if (state.Nodes.ContainsKey(node))
        {
            return null;
        }

        return state.Drained.Any(drained => drained.Name == node)
            ? $"{node} was drained and holds nothing"
            : $"{node} is not a node of this cluster";
    }

    private static string? TooFew(MetaState state, ImmutableArray<NodeName> left)
    {
        foreach (var (group, placement) in state.Placements)
        {
            var replicas = ReplicasNeeded(state, placement);
            if (replicas > left.Length)
            {
                var named = left.IsEmpty ? "none would be left" : $"only {left.Length} would be left: {string.Join(", ", left)}";
                return $"{group} has {replicas} replicas, which need as many nodes, and {named}";
            }
        }

        return null;
    }
}
