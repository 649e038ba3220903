using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Batches;

/// <summary>Reads keys of one shard. The reply is <see cref="ManyAnswered"/>, for at least the first key.</summary>
/// <param name="BytesMax">The most bytes of values in the reply, apart from its first one.</param>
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
