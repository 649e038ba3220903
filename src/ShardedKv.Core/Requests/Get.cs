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

    /// <summary>True if one row in a replica's memory can answer it.</summary>
    internal bool IsPlain => Holding is null && OwnTurn is null;

    /// <summary>A fenced get has none, because it goes through the log.</summary>
    internal override ReadTurn? Turn => Holding is null ? OwnTurn : null;

    private ReadTurn? OwnTurn { get; init; }

    internal override KvRequest WithTurn(ReadTurn? turn) => turn == OwnTurn ? this : this with { OwnTurn = turn };

    internal override RequestType Type => RequestTypes.Get;

    internal override KvRequest ForShard(ShardId shard) =>
        Tier is ReadTier.SessionTier ? this with { Tier = Tier.ForShard(shard) } : this;

    /// <summary>Compares the key, the tier and the fencing token.</summary>
    public bool Equals(Get? other) => other is not null && base.Equals(other) && Tier == other.Tier;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Tier);
}
