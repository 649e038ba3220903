using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Scans;

/// <summary>Requests the part of a scan that lies in one shard, or in several shards of one group. The reply is
/// <see cref="Scanned"/>.</summary>
/// <param name="BytesMax">The most bytes of keys and values in the reply, apart from its first row.</param>
internal sealed record ScanShard(Scan Scan, RoutingRange Shard, int BytesMax) : ShardQuery(default(Key))
{
    /// <summary>The most shards in one request, because a replica holds some rows of each in memory. A group with more
    /// shards gets several requests.</summary>
    public const int ShardsMax = 256;

    /// <summary>Further shards after <see cref="Shard"/>, in ascending order. Only for <see cref="ScanView.Keys"/>.
    /// </summary>
    public ImmutableArray<RoutingRange> Others { get; init; } = [];

    public override bool SpansShards => !Others.IsEmpty;

    internal override RequestType Type => RequestTypes.Scan;

    internal override ReadTier? ReadAt => Scan.Tier;

    internal override KvRequest WithTier(ReadTier tier) => this with { Scan = Scan with { Tier = tier } };

    internal override int NeededLevel => Math.Max(SpansShards ? FeatureLevels.FewerSteps : 0, Scan.NeededLevel);

    internal override bool IsLongRead => !Scan.IsShortLookup;

    internal override IEnumerable<Touch> OwnFootprint => Scan.OwnFootprint;

    public override Func<Key, bool> KeysToReserve(KeyHashing hashing)
    {
        var keys = LookupRange.LookupOf(Scan)?.Keys.Values ?? Scan.Range;
        return key => keys.Contains(key) && Shard.Contains(RoutingKey.Of(key.Span, hashing));
    }

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shard.First);
}
