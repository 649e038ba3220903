using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Meta;

/// <summary>Decides whether nodes may be drained, when a drain is complete, and what its completion changes.</summary>
internal static class DrainRules
{
    /// <summary>The most nodes in one drain.</summary>
    private const int NodesMax = 64;

    /// <summary>Checks a drain when it is submitted. No later check is needed, because only drains remove nodes, and
    /// each check takes the pending drains into account.</summary>
    /// <returns>The reason for refusing the drain, or null if it is accepted.</returns>
    public static string? Refusal(MetaState state, Drain drain)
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
                : drain.Nodes.Select(node => Refusal(state, draining, node)).FirstOrDefault(fault => fault is not null);
        }

        // An operator may drain a node that the cluster is retiring, or has retired.
        ImmutableSortedSet<NodeName> asked =
            [.. Pending(state).Where(other => other.Drain.Retirement is null).SelectMany(other => other.Drain.Nodes)];

        // A script may name nodes that it has drained before, together with retired ones.
        var judged = drain.Nodes.Any(state.IsRetired) ? drain.Nodes.RemoveAll(state.IsKeptOut) : drain.Nodes;
        ImmutableArray<NodeName> left = [.. state.VotingNodes.Keys.Except(draining).Except(drain.Nodes)];
        var mayShrink = state.FeatureLevel >= FeatureLevels.SmallClusters
            && left.Any(node => state.Nodes[node].Incarnation != RecoveryRecord.NoDirectory);
        return OperationRules.DuplicateRefusal(drain.Nodes)
            ?? judged.Select(node => Refusal(state, asked, node)).FirstOrDefault(fault => fault is not null)
            ?? (mayShrink || !drain.Nodes.Any(state.VotingNodes.ContainsKey) ? null : TooFew(state, left));
    }

    public static IEnumerable<(Operation Operation, Drain Drain)> Pending(MetaState state) => state.Operations
        .Where(operation => operation is { IsPending: true, Body: Drain })
        .Select(operation => (operation, (Drain)operation.Body));

    /// <summary>Returns why the pending drains cannot finish without the nodes that are down, or null if they
    /// can.</summary>
    public static string? TooFewRunning(MetaState state, IEnumerable<NodeName> down)
    {
        var remaining = state.VotingNodes.Keys.Except(state.Draining()).ToList();
        var missing = remaining.Intersect(down).ToList();
        return missing.Count > 0 && TooFew(state, [.. remaining.Except(missing)]) is { } fault
            ? $"{fault}; {string.Join(", ", missing)} cannot be reached, so start or replace "
                + $"{(missing.Count == 1 ? "that node" : "those nodes")} first"
            : null;
    }

    /// <summary>Returns how many replicas the group must keep during a drain. The meta group begins with a replica on
    /// every founder, and may shrink to the size of the largest data group.</summary>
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

    /// <summary>Whether no placement has a replica on any of the drained nodes, not even a lost replica. Standbys and
    /// read-only replicas do not count.</summary>
    public static bool IsDone(MetaState state, Drain drain) =>
        !state.Placements.Values.Any(
            placement => placement.Replicas.Any(replica => drain.Nodes.Contains(replica.Node)));

    /// <summary>Removes the drained nodes from the cluster. An operator's drain bars their data directories from
    /// joining again, even those of nodes that were retired before it ended. A retirement does not.</summary>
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

    private static string? Refusal(MetaState state, ImmutableSortedSet<NodeName> draining, NodeName node)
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
                var named = left.IsEmpty
                    ? "none would be left"
                    : $"only {left.Length} would be left: {string.Join(", ", left)}";
                return $"{group} has {replicas} replicas, which need as many nodes, and {named}";
            }
        }

        return null;
    }
}
