using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Checks whether every group would keep its majority if one more node were lost. A stopping node counts as lost.
/// </summary>
internal static class Redundancy
{
    /// <summary>A smaller group or cluster can never lose a node, so nothing is expected of it.</summary>
    private const int SizeMin = GroupSizes.TolerantMin;

    /// <summary>A message names at most this many groups, and counts the others.</summary>
    private const int GroupsNamedMax = 8;

    /// <summary>
    /// Describes the groups at risk, judging only by this node's links, which is cheap enough for every health check.
    /// </summary>
    /// <param name="wanted">As <see cref="NodeFacts.ReplicasWanted"/>.</param>
    /// <param name="votersOf">A group's voters as its leader has just reported them, or null if it has not. Without
    /// them, every replica that is placed in a group counts as needed.</param>
    /// <returns>Null if the cluster can lose another node, or is too small for that.</returns>
    public static string? Warning(
        MetaState meta,
        NodeName self,
        ClusterView view,
        int wanted,
        Func<GroupId, IReadOnlyCollection<ReplicaId>?>? votersOf = null)
    {
        // An operator who counts three hosts would otherwise believe that any of them can be lost.
        if (!meta.Nodes.ContainsKey(self) && meta.VotingNodes.Count == SizeMin - 1)
        {
            return "this node has not joined the cluster again yet";
        }

        var running = view.Reachable.Append(self).Where(node => !view.Stopping.Contains(node)).ToHashSet();
        return Describe(meta, running, placement =>
        {
            var size = placement.Staying.Count();
            if (size < SizeMin)
            {
                return GroupSizes.Of(meta, placement, wanted, running.Count) >= SizeMin
                    && !meta.Left.ContainsKey(placement.Group);
            }

            var lost = placement.Replicas.Where(replica => !IsOn(running, meta, replica)).ToList();
            if (votersOf?.Invoke(placement.Group) is not { } voters)
            {
                // Until a leaving replica is out of the placement, the group may depend on it and on its successor.
                return !HasSpare(size - lost.Count, size);
            }

            // A learner that is stopping can still become a voter before it exits. An unreachable one cannot.
            var lostVoters = lost.Count(replica => voters.Contains(replica.Replica)
                || (!replica.IsLeaving && view.Stopping.Contains(replica.Node)));
            return !HasSpare(voters.Count - lostVoters, voters.Count);
        });
    }

    /// <summary>
    /// Describes the groups at risk, judging by the nodes' reports, which also show which replicas vote and which have
    /// caught up.
    /// </summary>
    /// <param name="wanted">The controller's <see cref="NodeFacts.ReplicasWanted"/>.</param>
    /// <returns>Null if the cluster can lose another node, or is too small for that.</returns>
    public static string? Shortfall(MetaState meta, IReadOnlyCollection<NodeFacts> reports, int wanted)
    {
        var running = reports.Where(report => !report.Disk.IsStopping).Select(report => report.Node).ToHashSet();
        var sound = reports.SelectMany(report => report.Replicas).Where(replica => !replica.IsBehind)
            .Select(replica => replica.Replica).ToHashSet();
        var leaders = new GroupReports();
        reports.ToList().ForEach(leaders.Add);
        var members = leaders.Members(reports.Select(report => report.Node).ToHashSet());
        return Describe(meta, running, placement =>
        {
            var size = placement.Staying.Count();
            if (Math.Max(size, GroupSizes.Of(meta, placement, wanted, running.Count)) < SizeMin)
            {
                return false;
            }

            var voters = members.GetValueOrDefault(placement.Group)?.Members.Voters ?? [];
            var fit = voters.Count(voter =>
                sound.Contains(voter) && placement.Find(voter) is { } replica && IsOn(running, meta, replica));
            return !HasSpare(fit, voters.Length)
                || !HasSpare(placement.Staying.Count(replica => IsOn(running, meta, replica)), size);
        });
    }

    /// <summary>
    /// Returns the groups for which the second node of a cluster has no up-to-date replica yet. A rollout stops the
    /// first node as soon as this list is empty.
    /// </summary>
    /// <param name="wanted">The controller's <see cref="NodeFacts.ReplicasWanted"/>.</param>
    public static List<GroupId> MissingCopies(MetaState meta, NodeFacts own, int wanted)
    {
        var sound = own.Replicas.Where(replica => !replica.IsBehind).Select(replica => replica.Group).ToHashSet();
        var nodes = meta.VotingNodes.Values.Count(node => node.Incarnation != RecoveryRecord.NoDirectory);
        return nodes >= SizeMin ? [] :
        [
            .. meta.Placements.Values
                .Where(placement => GroupSizes.Of(meta, placement, wanted, nodes) > 1)
                .Select(placement => placement.Group).Except(sound).Except(meta.Left.Keys),
        ];
    }

    public static string Named(IReadOnlyCollection<GroupId> groups) => string.Join(", ", groups.Take(GroupsNamedMax))
        + (groups.Count > GroupsNamedMax ? $" and {groups.Count - GroupsNamedMax} more" : "");

    /// <summary>
    /// Returns whether the replica is on one of these nodes, and that node still has the data directory that holds it.
    /// </summary>
    public static bool IsOn(IReadOnlySet<NodeName> nodes, MetaState meta, ReplicaPlacement replica) =>
        nodes.Contains(replica.Node) && meta.Nodes.GetValueOrDefault(replica.Node)?.Incarnation == replica.Incarnation;

    private static bool HasSpare(int fit, int size) => fit - 1 > size / 2;

    private static string? Describe(MetaState meta, HashSet<NodeName> running, Func<Placement, bool> isFragile)
    {
        if (meta.VotingNodes.Values.Count(node => node.Incarnation != RecoveryRecord.NoDirectory) < SizeMin)
        {
            return null;
        }

        var fragile = meta.Placements.Values.Where(isFragile).ToList();
        if (fragile.Count == 0)
        {
            return null;
        }

        var lost = fragile.SelectMany(placement => placement.Replicas.Concat(placement.Standbys))
            .Select(replica => replica.Node).Where(node => !running.Contains(node)).Distinct().Order().ToList();
        var cause = lost.Count == 0
            ? "replicas are still being copied"
            : $"{string.Join(", ", lost)} {(lost.Count == 1 ? "is" : "are")} stopping or cannot be reached";
        return $"the loss of one more node would stop {Named([.. fragile.Select(placement => placement.Group)])}, "
            + $"because {cause}";
    }
}
