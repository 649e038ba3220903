using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Batches;

/// <summary>Reads several keys of one shard. The reply is a <see cref="ManyAnswered"/>, which may cover only the first
/// few keys, but at least one.</summary>
/// <param name="BytesMax">The reply ends with the key at which its values reach this many bytes.</param>
internal sealed record GetShardKeys(ImmutableArray<Key> Keys, ReadTier Tier, int BytesMax) : ShardQuery(Keys[0])
{
    /// <summary>A replica reads this many keys about as quickly as one.</summary>
    private const int FewKeysMax = 16;

    internal override RequestType Type => RequestTypes.GetMany;

    internal override ReadTier? ReadAt => Tier;

    internal override KvRequest WithTier(ReadTier tier) => this with { Tier = tier };

    internal override bool IsLongRead => Keys.Length > FewKeysMax;

    internal override IEnumerable<Touch> OwnFootprint => Keys.Select(key => Touch.OfKey(key, Access.Read));

    public override Func<Key, bool> KeysToReserve(KeyHashing hashing) => Keys.ToHashSet().Contains;
}
