using System.Globalization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.RangeDeletes;

/// <summary>Finds a key of each shard, for a write that has to reach a shard whatever keys it has.</summary>
/// <remarks>A shard recognizes a retry by its id and its key, so all nodes and versions must choose the same key: the
/// lowest decimal number that belongs to the shard. With 4,096 shards, finding them all takes about 40,000 hashes.
/// </remarks>
internal sealed class ShardRoutingKeys(Configuration configuration, KeyHashing hashing)
{
    private readonly Dictionary<ShardId, Key> _found = [];
    private long _next;

    public Key Of(ShardId shard)
    {
        while (!_found.ContainsKey(shard))
        {
            var key = Key.FromText((_next++).ToString(CultureInfo.InvariantCulture));
            _found.TryAdd(configuration.Find(RoutingKey.Of(key.Span, hashing))!.Shard, key);
        }

        return _found[shard];
    }
}
