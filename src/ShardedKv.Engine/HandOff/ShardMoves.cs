using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Lists the shards that one group gains and loses from one configuration to the next, sorted by
/// range.</summary>
/// <param name="Gained">The assignments of the gained shards in the next configuration.</param>
/// <param name="Lost">The assignments of the lost shards in the next configuration, which name their new
/// groups.</param>
internal sealed record ShardMoves(ImmutableArray<ShardAssignment> Gained, ImmutableArray<ShardAssignment> Lost)
{
    public bool AreNone => Gained.IsEmpty && Lost.IsEmpty;

    public static ShardMoves Between(Configuration current, Configuration next, GroupId group)
    {
        var mine = current.Shards.Where(shard => shard.Group == group).Select(shard => shard.Shard).ToHashSet();
        return new ShardMoves(
            [.. next.Shards.Where(shard => shard.Group == group && !mine.Contains(shard.Shard))],
            [.. next.Shards.Where(shard => shard.Group != group && mine.Contains(shard.Shard))]);
    }

    /// <summary>Whether both configurations have the same shards with the same ranges, whichever groups own
    /// them.</summary>
    public static bool SameShards(Configuration current, Configuration next) =>
        current.Shards.Select(shard => (shard.Shard, shard.Range))
            .SequenceEqual(next.Shards.Select(shard => (shard.Shard, shard.Range)));
}
