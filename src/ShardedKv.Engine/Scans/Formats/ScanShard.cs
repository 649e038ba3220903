using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Scans;

/// <summary>One shard's part of a scan. The reply is <see cref="Scanned"/>.</summary>
/// <param name="BytesMax">The most bytes of keys and values in the reply, apart from its first row.</param>
internal sealed record ScanShard(Scan Scan, RoutingRange Shard, int BytesMax) : ShardQuery(default(Key))
{
    internal override RequestType Type => RequestTypes.Scan;

    internal override ReadTier? ReadAt => Scan.Tier;

    internal override KvRequest WithTier(ReadTier tier) => this with { Scan = Scan with { Tier = tier } };

    internal override int NeededLevel => Scan.NeededLevel;

    internal override bool IsLongRead => true;

    internal override IEnumerable<Touch> OwnFootprint => Scan.OwnFootprint;

    public override Func<Key, bool> KeysToReserve(KeyHashing hashing) =>
        key => Scan.Range.Contains(key) && Shard.Contains(RoutingKey.Of(key.Span, hashing));

    /// <summary>The next page of the same shard.</summary>
    public ScanShard After(Key last) => this with { Scan = Scan with { After = last } };

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shard.First);
}
