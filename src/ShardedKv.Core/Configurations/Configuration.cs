using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Core.Configurations;

/// <summary>Assigns one shard to a group.</summary>
/// <param name="Range">The hashes of the keys that belong to the shard.</param>
/// <param name="Shard">The shard.</param>
/// <param name="Group">The group that owns the shard.</param>
public sealed record ShardAssignment(RoutingRange Range, ShardId Shard, GroupId Group);

/// <summary>One immutable version of the shard map, which says which group owns each shard.</summary>
/// <param name="Number">The version, which increases with each new map.</param>
/// <param name="Epoch">The epoch of the controller that published this map.</param>
/// <param name="Shards">
/// The assignments, ordered by range. They cover every hash, except in <see cref="Empty"/>.
/// </param>
public sealed record Configuration(ConfigNumber Number, long Epoch, ImmutableArray<ShardAssignment> Shards)
{
    /// <summary>Configuration 0, which precedes the first real one and has no shards.</summary>
    public static readonly Configuration Empty = new(new ConfigNumber(0), 0, []);

    /// <summary>
    /// Returns the assignment of the shard that contains a hash. The result is null only for <see cref="Empty"/>.
    /// </summary>
    public ShardAssignment? Find(RoutingKey key)
    {
        var low = 0;
        var high = Shards.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var range = Shards[middle].Range;
            if (key.Value < range.First)
            {
                high = middle - 1;
            }
            else if (key.Value >= range.End)
            {
                low = middle + 1;
            }
            else
            {
                return Shards[middle];
            }
        }

        return null;
    }

    public bool Equals(Configuration? other) =>
        other is not null && Number == other.Number && Epoch == other.Epoch && Shards.SequenceEqual(other.Shards);

    public override int GetHashCode() => HashCode.Combine(Number, Epoch, Shards.Length);

    /// <summary>Describes the map with the owner of each shard, for logs.</summary>
    public override string ToString() =>
        $"Configuration {Number}: {string.Join(", ", Shards.Select(shard => $"{shard.Shard} in {shard.Group}"))}";
}
