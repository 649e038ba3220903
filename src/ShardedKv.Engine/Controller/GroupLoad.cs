using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Pairs a shard with its size in bytes.</summary>
internal readonly record struct WeighedShard(ShardId Shard, long Bytes);

/// <summary>Tracks the shards and bytes that one group has while the rebalancer builds a plan.</summary>
internal sealed class GroupLoad(GroupId group)
{
    private readonly List<WeighedShard> shards = [];

    public GroupId Group { get; } = group;

    public int Count => shards.Count;

    public long Bytes { get; private set; }

    /// <summary>The sort key for receivers. The group with the lowest key gets the next shard.</summary>
    public (long Bytes, int Count, GroupId Group) Order => (Bytes, Count, Group);

    public void Add(WeighedShard shard)
    {
        shards.Add(shard);
        Bytes += shard.Bytes;
    }

    /// <summary>Removes and returns <paramref name="count"/> shards that are adjacent when sorted by size. It chooses
    /// the run that leaves the group's bytes nearest to <paramref name="average"/>, and the smallest such run if
    /// several tie.</summary>
    public List<WeighedShard> RemoveShards(int count, long average)
    {
        shards.Sort((left, right) => (left.Bytes, left.Shard).CompareTo((right.Bytes, right.Shard)));
        var run = shards.Take(count).Sum(shard => shard.Bytes);
        var (best, bestRun) = (0, run);
        for (var first = 1; first + count <= shards.Count; first++)
        {
            run += shards[first + count - 1].Bytes - shards[first - 1].Bytes;
            if (Math.Abs(Bytes - run - average) < Math.Abs(Bytes - bestRun - average))
            {
                (best, bestRun) = (first, run);
            }
        }

        var given = shards.GetRange(best, count);
        shards.RemoveRange(best, count);
        Bytes -= bestRun;
        return given;
    }
}
