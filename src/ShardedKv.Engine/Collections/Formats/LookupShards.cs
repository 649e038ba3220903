using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Scans;

namespace ShardedKv.Engine.Collections;

/// <summary>Requests the part of a lookup that lies in some shards of one group. The reply is <see cref="LookedUp"/>.
/// </summary>
/// <param name="Shards">From one to <see cref="ScanShard.ShardsMax"/>, in ascending order.</param>
/// <param name="BytesMax">The most bytes of places and values in the reply.</param>
internal sealed record LookupShards(Lookup Lookup, ImmutableArray<RoutingRange> Shards, int BytesMax)
    : ShardQuery(default(Key))
{
    private const int ShardsField = 10;
    private const int BytesMaxField = 11;

    public override bool SpansShards => Shards.Length > 1;

    internal override RequestType Type => RequestTypes.Lookup;

    internal override ReadTier? ReadAt => Lookup.Tier;

    internal override bool IsLongRead => !Lookup.IsShort;

    internal override IEnumerable<Touch> OwnFootprint => Lookup.OwnFootprint;

    /// <summary>Reads the content of a request, which is a LookupMessage of log.proto.</summary>
    /// <returns>A <see cref="Core.Collections.Lookup"/> if it names no shards.</returns>
    /// <exception cref="CoreFormatException">The bytes are malformed.</exception>
    public static KvRequest Decode(ReadOnlyMemory<byte> bytes, ReadTier tier)
    {
        var (lookup, bytesMax) = (LookupCodec.Decode(bytes, tier), new WireFields(bytes).Number(BytesMaxField));
        return ShardsIn(bytes) is not [_, ..] shards ? lookup
            : bytesMax is >= 0 and <= Scan.BytesMax ? new LookupShards(lookup, shards, (int)bytesMax)
            : throw new CoreFormatException($"a lookup's limit of {bytesMax} bytes is invalid");
    }

    /// <summary>Adds the field that names the shards.</summary>
    public static WireBuilder With(WireBuilder request, ImmutableArray<RoutingRange> shards) => request
        .Each(ShardsField, shards, static (message, shard) => message.Number(1, shard.First).Number(2, shard.End));

    /// <exception cref="CoreFormatException">They are malformed.</exception>
    public static ImmutableArray<RoutingRange> ShardsIn(ReadOnlyMemory<byte> request)
    {
        var shards = WireReader.ReadAll(request, ShardsField, RangeOf, ScanShard.ShardsMax);
        return shards.Zip(shards.Skip(1)).All(pair => pair.First.End <= pair.Second.First)
            ? [.. shards]
            : throw new CoreFormatException("a lookup's shards are out of order");

        static RoutingRange RangeOf(ReadOnlyMemory<byte> message)
        {
            var fields = new WireFields(message);
            var (first, end) = (fields.Number(1), fields.Number(2));
            return first >= 0 && first < end && end <= RoutingRange.EndMax
                ? new(first, end)
                : throw new CoreFormatException($"a lookup cannot have the shard [{first}, {end})");
        }
    }

    /// <returns>Null if the scan is not that of a <see cref="LookupRange"/>.</returns>
    public static LookupShards? Of(ScanShard part) =>
        LookupRange.LookupOf(part.Scan) is { } lookup ? new(lookup, [part.Shard, .. part.Others], part.BytesMax) : null;

    public ScanShard AsScan() => new(LookupRange.ScanOf(Lookup), Shards[0], BytesMax) { Others = Shards[1..] };

    public ReadOnlyMemory<byte> Encode() =>
        With(LookupCodec.Encode(Lookup), Shards).Number(BytesMaxField, BytesMax).Written;

    public override Func<Key, bool> KeysToReserve(KeyHashing hashing)
    {
        var keys = Lookup.Keys.Values;
        return key => keys.Contains(key) && Shards[0].Contains(RoutingKey.Of(key.Span, hashing));
    }

    internal override KvRequest WithTier(ReadTier tier) => this with { Lookup = Lookup with { Tier = tier } };

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shards[0].First);
}
