using System.Collections.Frozen;
using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Placements;

/// <summary>
/// An immutable view of where keys are stored: each key's shard, the group that owns the shard, and the node that leads
/// the group.
/// </summary>
/// <remarks>
/// This is one node's knowledge, and can be out of date. Use it to run work near its data. Requests are routed
/// correctly without it.
/// </remarks>
public sealed class KvPlacement
{
    /// <summary>The placement before any shard map is known. Its number is 0, and it has no shards.</summary>
    public static readonly KvPlacement Unknown = new(Configuration.Empty, ImmutableDictionary<GroupId, KvLeader>.Empty);

    private readonly Configuration _configuration;
    private readonly FrozenDictionary<ShardId, ShardPlace> _places;

    /// <summary>Creates a placement, for example for a test.</summary>
    /// <param name="configuration">The shard map.</param>
    /// <param name="leaders">The leader of each group. Leave out groups whose leader is unknown.</param>
    public KvPlacement(Configuration configuration, IReadOnlyDictionary<GroupId, KvLeader> leaders)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(leaders);
        _configuration = configuration;
        Shards = [.. configuration.Shards.Select(shard => new ShardPlace(shard.Shard, shard.Group, leaders.GetValueOrDefault(shard.Group)))];
        _places = Shards.ToFrozenDictionary(place => place.Shard);
    }

    /// <summary>
    /// The number of the shard map. It increases whenever a shard moves to another group, and is 0 until a map is
    /// known.
    /// </summary>
    public ConfigNumber Number => _configuration.Number;

    /// <summary>Which part of a key selects its shard.</summary>
    public KeyHashing Hashing { get; init; }

    /// <summary>
    /// All shards, ordered by their ranges. The number of shards never changes during the life of a cluster.
    /// </summary>
    public ImmutableArray<ShardPlace> Shards { get; }

    /// <summary>
    /// Returns the location of the key's shard. The result is null only while <see cref="Number"/> is 0.
    /// </summary>
    public ShardPlace? Find(Key key) => _configuration.Find(RoutingKey.Of(key.Span, Hashing)) is { } assignment ? _places[assignment.Shard] : null;

    /// <summary>
    /// Returns the location of a shard, or null if there is no such shard or <see cref="Number"/> is 0.
    /// </summary>
    public ShardPlace? Find(ShardId shard) => _places.GetValueOrDefault(shard);

    /// <summary>In ascending order.</summary>
    internal IEnumerable<RoutingRange> RangesLedBy(NodeName node) =>
        _configuration.Shards.Where(shard => _places[shard.Shard].Leader?.Node == node).Select(shard => shard.Range);
}
