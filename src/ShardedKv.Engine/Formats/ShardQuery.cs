using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Formats;

/// <summary>A read that a router sends to one shard on behalf of a client's request. Clients never send one.</summary>
internal abstract record ShardQuery : KvRequest
{
    private protected ShardQuery(Key key)
        : base(key)
    {
    }

    public sealed override bool IsWrite => false;

    /// <summary>Whether an earlier attempt found a key locked by a transaction.</summary>
    public virtual bool WasLocked => false;

    /// <summary>Whether it also reads other shards of the same group. A router does not retry such a read if only one
    /// of the shards is in the way: its coordinator gets <see cref="WrongShard"/>, and asks each shard by itself.
    /// </summary>
    public virtual bool SpansShards => false;

    /// <summary>Whether the replica keeps the request instead of sending this reply (<c>HeldReads</c>).</summary>
    public virtual bool WaitsAfter(KvReply reply) => false;

    /// <summary>The keys to reserve when transactions keep this read from being answered; null for none.</summary>
    public virtual Func<Key, bool>? KeysToReserve(KeyHashing hashing) => null;
}
