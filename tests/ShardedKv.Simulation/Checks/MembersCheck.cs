using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Checks;

/// <summary>A replica's files go when its group goes on without it, and not before; no replica's number is given twice; no group is twice on a node, or on one that was
/// drained.</summary>
internal static class MembersCheck
{
    public static void Removes(World world, ReplicaDisk disk)
    {
        if (world.Meta.IsDissolved(disk.Group))
        {
            return;
        }

        // The newest log holds all that is committed, whether anybody has applied it yet or not.
        var disks = world.Disks.Of(disk.Group);
        var log = disks.MaxBy(other => other.Journal.Written.Last)!.Journal.Written;
        var change = log.ChangeWithout(disk.Replica);
        Must(change is not null, $"{disk.Replica} of {disk.Group} is removed from its node and a member of {log.Membership}");
        var (members, index) = change!.Value;
        Must(
            index <= log.Start.Index || world.Disks.IsHeld(disk.Group, new LogPosition(index, log.TermAt(index)!.Value), members),
            $"{disk.Replica} of {disk.Group} is removed from its node before its group goes on as {members}");
    }

    /// <summary>A log only records changes of members, so all replicas must start from the same first ones.</summary>
    public static void Created(ReplicaDisk disk, IReadOnlyList<ReplicaDisk> earlier)
    {
        if (earlier is [var first, ..])
        {
            Must(disk.Initial == first.Initial, $"{disk} starts from {disk.Initial}, and {first} from {first.Initial}");
        }
    }

    /// <summary>A placement has changed.</summary>
    public static void Placed(MetaState state)
    {
        var seen = new HashSet<long>();
        foreach (var placement in state.Placements.Values)
        {
            var nodes = new HashSet<(NodeName, DirectoryId)>();
            foreach (var replica in placement.Hosted)
            {
                Must(seen.Add(replica.Replica.Value), $"{replica.Replica} is placed twice");
                Must(nodes.Add((replica.Node, replica.Incarnation)), $"{placement.Group} is twice on {replica.Node}");
                Must(
                    !state.Drained.Contains(new DrainedNode(replica.Node, replica.Incarnation)),
                    $"{replica.Replica} of {placement.Group} is placed on {replica.Node}, which was drained");
                Must(replica.Replica.Value < state.NextReplica, $"{replica.Replica} is placed and its number is free");
            }
        }
    }

    /// <summary>Only a drain or a hand-over takes a data group's vote away. A single voter is not joined by a second
    /// one unless a third can follow, and moves its vote only for a stop, or to the meta group's.</summary>
    /// <param name="stopped">The nodes that have ever announced a stop.</param>
    public static void Resized(MetaState before, MetaState state, IReadOnlySet<NodeName> stopped)
    {
        var leaving = before.Operations.Where(operation => operation.IsPending).Select(operation => operation.Body)
            .OfType<Drain>().Where(drain => drain.Retirement != Retirement.IsReplaced).SelectMany(drain => drain.Nodes);
        var groups = before.Recovery == state.Recovery ? state.DataGroups().Intersect(before.DataGroups()) : [];
        foreach (var group in groups)
        {
            var (was, now) = (before.Placements[group].Staying.ToList(), state.Placements[group].Staying.ToList());

            // If one of two standbys is retired before they vote, the promotion of both is cancelled.
            var cancelsPromotion = (was.Count, now.Count) == (3, 1)
                && was.Except(now).Any(replica => before.Draining().Contains(replica.Node));
            Must(
                now.Count >= was.Count || cancelsPromotion
                    || was.Except(now).All(replica => leaving.Contains(replica.Node)),
                $"{group} gives up a vote that no drain or hand-over has asked for");
            Must(
                was is not [var voter] || now is not [var next] || next == voter
                    || before.Draining().Contains(voter.Node) || stopped.Contains(voter.Node)
                    || before.Placements[MetaState.MetaGroup].Staying.All(home => home.Node == next.Node)
                    || before.Placements[group].Replicas.Length > 1 || !before.Placements[group].Standbys.Any(),
                $"{group} moves its only vote to a standby, although its node stays");
            Must(
                (was.Count, now.Count) != (1, 2) || state.VotingNodes.Count > 2,
                $"{group} gets a second voter in a cluster of two nodes");
        }
    }

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Members, sentence);
        }
    }
}
