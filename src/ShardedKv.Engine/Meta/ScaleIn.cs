using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Meta;

/// <summary>Decides when a group gives up a voter without a replacement, because too few nodes will remain.</summary>
/// <remarks>Only an operator's drain and a temporary host's hand-over give up a vote. A node that is merely unreachable
/// may come back, so it keeps its vote until another node takes it.</remarks>
internal static class ScaleIn
{
    /// <summary>Whether the group has more voters than there will be nodes, and at least one of them is on a node that
    /// stays.</summary>
    /// <param name="alsoLeaving">A node that is about to ask for its hand-over.</param>
    public static bool MayShrink(MetaState state, Placement placement, NodeName? alsoLeaving = null)
    {
        var leaving = Leaving(state, alsoLeaving);
        var nodes = state.VotingNodes.Values
            .Count(node => !leaving.Contains(node.Name) && node.Incarnation != RecoveryRecord.NoDirectory);

        // If all hosts stop together, each keeps its copy.
        return state.FeatureLevel >= FeatureLevels.SmallClusters && placement.Staying.Count() > nodes
            && placement.Staying.Any(replica => !leaving.Contains(replica.Node)) && placement.Staying.Count() > 1;
    }

    /// <summary>Chooses the leaving voter to drop next, preferring one that is down. A majority of the other voters
    /// must be up.</summary>
    /// <returns>Null if the group has to keep its size for now.</returns>
    public static ReplicaPlacement? Next(
        MetaState state,
        Placement placement,
        Func<ReplicaPlacement, bool> isUp,
        Func<NodeName, bool> isStopping,
        NodeName? alsoLeaving = null)
    {
        var leaving = Leaving(state, alsoLeaving);
        var dropped = placement.Staying.Where(replica => leaving.Contains(replica.Node)).OrderBy(isUp).FirstOrDefault();
        if (dropped is null || !MayShrink(state, placement, alsoLeaving))
        {
            return null;
        }

        var others = placement.Staying.Where(replica => replica != dropped).ToList();
        var up = others.FindAll(
            replica => isUp(replica) && (leaving.Contains(replica.Node) || !isStopping(replica.Node)));
        return up.Count > others.Count / 2 && up.Exists(replica => !leaving.Contains(replica.Node)) ? dropped : null;
    }

    private static HashSet<NodeName> Leaving(MetaState state, NodeName? also) =>
    [
        .. DrainRules.Pending(state).Where(pending => pending.Drain.Retirement is null or Retirement.HandsOver)
            .SelectMany(pending => pending.Drain.Nodes),
        .. also is { } node ? [node] : Array.Empty<NodeName>(),
    ];
}
