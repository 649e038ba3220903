using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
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
            var nodes = new HashSet<(NodeName, IncarnationId)>();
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

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Members, sentence);
        }
    }
}
