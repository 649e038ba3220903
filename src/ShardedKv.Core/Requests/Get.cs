using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Reads one key. The reply is <see cref="Found"/> or <see cref="NotFound"/>.</summary>
/// <remarks>
/// For a large value that is stored in parts, <see cref="Found.Value"/> is an <see cref="ObjectHead"/>. Read its
/// content with <see cref="Objects.KvStoreObjects.Open"/>.
/// </remarks>
public sealed record Get(Key Key) : KvRequest(Key)
{
    /// <summary>The consistency of the read. The default is <see cref="ReadTier.Linearizable"/>.</summary>
    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    /// <summary>The caller drops the reply at once, so a replica in this process need not copy the value out of its
    /// memtable. This is never sent to another process.</summary>
    internal bool BorrowsValue { get; init; }

    public override bool IsWrite => false;

    internal override ReadTier? ReadAt => Tier;

    internal override KvRequest WithTier(ReadTier tier) => this with { Tier = tier };

    internal override Get? AsPlainRead => Holding is null ? this : null;

    internal override RequestType Type => RequestTypes.Get;

    internal override KvRequest ForShard(ShardId shard) =>
        Tier is ReadTier.SessionTier ? this with { Tier = Tier.ForShard(shard) } : this;
}
