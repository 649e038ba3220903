using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Collections;

/// <summary>Answers linearizable lookups from one node's snapshots of all groups.</summary>
/// <param name="sources">Each must hold everything that its group had committed when the lookups began.</param>
internal sealed class LocalLookups(IndexSource[] sources, Configuration configuration, KeyHashing hashing)
{
    /// <summary>Whether the sources hold every shard exactly once. The snapshots are of different instants, so a moving
    /// shard can be in none of them, or in two.</summary>
    private readonly bool _hasEachShardOnce =
        sources.Sum(static source => source.Shards.Length) == configuration.Shards.Length
        && configuration.Shards.All(one => HasShard(sources, one.Shard));

    /// <param name="workMax">As <see cref="LookupScope.WorkMax"/>.</param>
    /// <param name="isCutShort">The page has ended at that limit.</param>
    /// <returns>Null if the lookup has to go to the groups' leaders.</returns>
    public LookedUp? Read(Lookup lookup, int workMax, out bool isCutShort)
    {
        using var read =
            new IndexRead(new(lookup, hashing) { WorkMax = workMax }, lookup.BytesMax, SourcesOf(lookup.Keys));
        var page = _hasEachShardOnce ? read.Read(isCurrent: true) as LookedUp : null;
        isCutShort = read.IsCutShort;
        return page;
    }

    private static bool HasShard(IndexSource[] sources, ShardId shard)
    {
        foreach (var source in sources)
        {
            if (source.Has(shard))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the sources that the lookup must read. A collection with a hash tag is in a single
    /// group.</summary>
    private IndexSource[] SourcesOf(CollectionKeys keys) =>
        keys.Name.Span.Contains((byte)'{') && RangeShards.Of(keys.Values, configuration, hashing) is [var only]
            ? Array.FindAll(sources, source => source.Has(only.Shard))
            : sources;
}
