using System.Collections.Frozen;
using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Placements;

/// <summary>Where keys live: of each its shard, the group that has the shard, and the node that leads the group. Immutable, so what is read of one belongs together.</summary>
/// <remarks>It is what one node knows, and may lag behind. Good for placing things near their data; requests find their way without it.</remarks>
public sealed class KvPlacement
{
    /// <summary>What is known before anything is: number 0, and no shard.</summary>
    public static readonly KvPlacement Unknown = new(Configuration.Empty, ImmutableDictionary<GroupId, KvLeader>.Empty);

    private readonly Configuration _configuration;
    private readonly FrozenDictionary<ShardId, ShardPlace> _places;

    /// <param name="leaders">Of the groups; one that is missing has none that is known.</param>
    public KvPlacement(Configuration configuration, IReadOnlyDictionary<GroupId, KvLeader> leaders)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(leaders);
        _configuration = configuration;
        Shards = [.. configuration.Shards.Select(shard => new ShardPlace(shard.Shard, shard.Group, leaders.GetValueOrDefault(shard.Group)))];
        _places = Shards.ToFrozenDictionary(place => place.Shard);
    }

    /// <summary>The number of the configuration that this is made from; rises whenever a shard moves to another group. 0: no configuration is known yet.</summary>
    public ConfigNumber Number => _configuration.Number;

    /// <summary>Which part of a key decides its shard.</summary>
    public KeyHashing Hashing { get; init; }

    /// <summary>All, in the order of their ranges. Their number never changes in the life of a cluster.</summary>
    public ImmutableArray<ShardPlace> Shards { get; }

    /// <returns>Null only while <see cref="Number"/> is 0.</returns>
    public ShardPlace? Find(Key key) => _configuration.Find(RoutingKey.Of(key.Span, Hashing)) is { } assignment ? _places[assignment.Shard] : null;

    /// <returns>Null: there is no such shard, or nothing is known yet.</returns>
    public ShardPlace? Find(ShardId shard) => _places.GetValueOrDefault(shard);
}
