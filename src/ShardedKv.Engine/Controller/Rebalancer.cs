using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Computes the shard map for a join or a leave. Afterwards the groups' shard counts differ by at most one,
/// and no plan that achieves this moves fewer shards. The result does not depend on the order of the input.</summary>
/// <remarks>
/// <para>Where the counts leave a choice, a greedy rule decides by size. Among the groups with more than their share,
/// those with the fewest bytes keep one extra shard. A group gives away the shards, adjacent by size, that bring it
/// nearest to the average. Those shards go, largest first, to the group with the fewest bytes so far.</para>
/// <para>The optimum would be a partition problem, and would move more shards. With 64 shards of up to 1 MB and random
/// joins, the largest group exceeds the smallest by 0.75 MB on average, against 2.5 MB if sizes are ignored.</para>
/// <para>Only a join or a leave rebalances the counts, so this class leaves a shard that an operator has moved alone
/// until the next one. Exempting such shards for good was rejected, because a leave may have to move them.</para>
/// </remarks>
internal static class Rebalancer
{
    /// <summary>Spreads the shards evenly over the given groups.</summary>
    /// <param name="groups">The groups that are to have shards afterwards. Every other group loses its shards.</param>
    /// <param name="bytes">The shards' sizes. A shard without an entry counts as empty.</param>
    /// <returns>The same shards and ranges with their new groups, sorted by range.</returns>
    /// <exception cref="ArgumentException">No group is given.</exception>
    public static ImmutableArray<ShardAssignment> Balance(
        IReadOnlyCollection<ShardAssignment> current,
        IReadOnlyCollection<GroupId> groups,
        IReadOnlyDictionary<ShardId, long> bytes)
    {
        if (groups.Count == 0)
        {
            throw new ArgumentException("There is no group to assign shards to.", nameof(groups));
        }

        var loads = groups.Distinct().Order().ToDictionary(group => group, group => new GroupLoad(group));
        var pool = new List<WeighedShard>();
        foreach (var assignment in current)
        {
            var shard = new WeighedShard(assignment.Shard, bytes.GetValueOrDefault(assignment.Shard));
            if (loads.TryGetValue(assignment.Group, out var load))
            {
                load.Add(shard);
            }
            else
            {
                pool.Add(shard);
            }
        }

        var share = current.Count / loads.Count;
        var average = current.Sum(assignment => bytes.GetValueOrDefault(assignment.Shard)) / loads.Count;
        var largerLeft = TakeSurplus(loads.Values, pool, share, current.Count % loads.Count, average);
        var moved = Deal(loads.Values, pool, share, largerLeft);
        return
        [
            .. current.OrderBy(assignment => assignment.Range.First)
                .Select(assignment => moved.TryGetValue(assignment.Shard, out var group)
                    ? assignment with { Group = group }
                    : assignment),
        ];
    }

    /// <summary>Assigns one shard to a group. The result equals the input if that group has the shard
    /// already.</summary>
    public static ImmutableArray<ShardAssignment> Move(
        ImmutableArray<ShardAssignment> current, ShardId shard, GroupId group) =>
        [.. current.Select(assignment => assignment.Shard == shard ? assignment with { Group = group } : assignment)];

    /// <summary>Moves the shards that each group has beyond its share to the pool.</summary>
    /// <returns>How many more groups may end up with one shard more than the share.</returns>
    private static int TakeSurplus(
        IReadOnlyCollection<GroupLoad> loads, List<WeighedShard> pool, int share, int larger, long average)
    {
        // Groups that are over their share get the extra shards first, because each one that they keep saves a move.
        var over =
            loads.Where(load => load.Count > share).OrderBy(load => load.Bytes).ThenBy(load => load.Group).ToArray();
        for (var i = 0; i < over.Length; i++)
        {
            pool.AddRange(over[i].RemoveShards(over[i].Count - share - (i < larger ? 1 : 0), average));
        }

        return larger - Math.Min(larger, over.Length);
    }

    /// <summary>Assigns the pool's shards, largest first, and returns the new group of each.</summary>
    private static Dictionary<ShardId, GroupId> Deal(
        IEnumerable<GroupLoad> loads, List<WeighedShard> pool, int share, int largerLeft)
    {
        var receivers = new PriorityQueue<GroupLoad, (long Bytes, int Count, GroupId Group)>();
        foreach (var load in loads.Where(load => load.Count <= share))
        {
            receivers.Enqueue(load, load.Order);
        }

        var moved = new Dictionary<ShardId, GroupId>(pool.Count);
        foreach (var shard in pool.OrderByDescending(shard => shard.Bytes).ThenBy(shard => shard.Shard))
        {
            // The pool holds exactly the shards that the groups lack, including the extra ones, so a receiver is always
            // found.
            var receiver = receivers.Dequeue();
            while (receiver.Count == share && largerLeft == 0)
            {
                receiver = receivers.Dequeue();
            }

            largerLeft -= receiver.Count == share ? 1 : 0;
            receiver.Add(shard);
            moved.Add(shard.Shard, receiver.Group);
            if (receiver.Count <= share)
            {
                receivers.Enqueue(receiver, receiver.Order);
            }
        }

        return moved;
    }
}
