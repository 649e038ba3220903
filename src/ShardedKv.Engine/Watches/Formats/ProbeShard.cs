using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Watches;

/// <summary>Asks a shard's leader for its newest revision. The reply is <see cref="Watched"/> without changes, or
/// <see cref="Compacted"/> if the shard keeps no changes.</summary>
/// <param name="Range">The keys that will be watched. The reply waits for the transactions that have locked one of
/// them, because those may have been acknowledged. With <see cref="KeyRange.All"/> it does not wait.</param>
internal sealed record ProbeShard(KeyRange Range, RoutingRange Shard) : ShardQuery(default(Key))
{
    internal override RequestType Type => RequestTypes.Watch;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Range, Access.Read)];

    public override Func<Key, bool> KeysToReserve(KeyHashing hashing) =>
        key => Range.Contains(key) && Shard.Contains(RoutingKey.Of(key.Span, hashing));

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shard.First);
}
