using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Recoveries;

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
                : drain.Nodes.Any(state.IsRetired) ? "the node is retired already"
                : drain.Nodes.Select(node => Fault(state, draining, node)).FirstOrDefault(fault => fault is not null);
        }

        // An operator may drain a node that the cluster is retiring, or has retired.
        ImmutableSortedSet<NodeName> asked =
            [.. Pending(state).Where(other => other.Drain.Retirement is null).SelectMany(other => other.Drain.Nodes)];

        // A script may name nodes that it has drained before, together with retired ones.
        var judged = drain.Nodes.Any(state.IsRetired) ? drain.Nodes.RemoveAll(state.IsKeptOut) : drain.Nodes;
        ImmutableArray<NodeName> left = [.. state.VotingNodes.Keys.Except(draining).Except(drain.Nodes)];
        var mayShrink = state.FeatureLevel >= FeatureLevels.SmallClusters
            && left.Any(node => state.Nodes[node].Incarnation != RecoveryRecord.NoDirectory);
        return OperationRules.Twice(drain.Nodes)
            ?? judged.Select(node => Fault(state, asked, node)).FirstOrDefault(fault => fault is not null)
            ?? (mayShrink || !drain.Nodes.Any(state.VotingNodes.ContainsKey) ? null : TooFew(state, left));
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

    /// <summary>The nodes are of the cluster no more. An operator's drain keeps their data directories out, even those
    /// of nodes that were retired before it ended. A retirement does not.</summary>
    public static MetaState Done(MetaState state, Drain drain)
    {
        var leaving = drain.Nodes.Where(state.Nodes.ContainsKey)
            .Select(node => new DrainedNode(node, state.Nodes[node].Incarnation));
        var next = state with { Nodes = state.Nodes.RemoveRange(drain.Nodes) };
        if (drain.Retirement is not null)
        {
            return state.FeatureLevel < FeatureLevels.Histories
                ? next
                : next with { Retired = Newest(state.Retired.Concat(leaving)) };
        }

        var retired = state.Retired.Where(node => drain.Nodes.Contains(node.Name));
        return next with
        {
            Drained = Newest(state.Drained.Concat(retired).Concat(leaving)),
            Retired = state.Retired.RemoveRange(retired),
        };

        static ImmutableArray<DrainedNode> Newest(IEnumerable<DrainedNode> nodes) =>
            [.. nodes.TakeLast(MetaState.DrainedMax)];
    }

    private static string? Fault(MetaState state, ImmutableSortedSet<NodeName> draining, NodeName node)
    {
        if (draining.Contains(node))
        {
            return $"{node} is being drained";
        }

        if (state.Nodes.ContainsKey(node) || state.IsRetired(node))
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
