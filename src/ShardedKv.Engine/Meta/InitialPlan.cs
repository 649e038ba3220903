using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Computes the shard map of a new cluster. The result is deterministic, and does not depend on the order of
/// the groups.</summary>
internal static class InitialPlan
{
    /// <summary>Splits the hash space into equal ranges, and assigns them round-robin in the order of the groups'
    /// numbers. So the groups' shard counts differ by at most one, and consecutive shards are in different
    /// groups.</summary>
    public static ImmutableArray<ShardAssignment> Spread(int shardCount, IReadOnlyList<GroupId> groups)
    {
        if (shardCount is < 1 or > ConfigurationRules.ShardsMax)
        {
            throw new ArgumentOutOfRangeException(
                nameof(shardCount), shardCount, $"A cluster has 1 to {ConfigurationRules.ShardsMax} shards.");
        }

        if (groups.Count == 0)
        {
            throw new ArgumentException("There is no group to assign shards to.", nameof(groups));
        }

        GroupId[] ordered = [.. groups.Order()];
        var shards = ImmutableArray.CreateBuilder<ShardAssignment>(shardCount);
        for (var i = 0; i < shardCount; i++)
        {
            var range = new RoutingRange(BoundOf(i, shardCount), BoundOf(i + 1, shardCount));
            shards.Add(new ShardAssignment(range, new ShardId(i), ordered[i % ordered.Length]));
        }

        return shards.MoveToImmutable();
    }

    private static long BoundOf(int shard, int shardCount) => RoutingRange.EndMax * shard / shardCount;
}
