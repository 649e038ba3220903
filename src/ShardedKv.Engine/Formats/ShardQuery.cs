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
    /// of the shards blocks it. Instead, its coordinator gets <see cref="WrongShard"/> and asks each shard
    /// separately.</summary>
    public virtual bool SpansShards => false;

    /// <summary>Whether the replica holds the request for later instead of sending this reply. See
    /// <c>HeldReads</c>.</summary>
    public virtual bool WaitsAfter(KvReply reply) => false;

    /// <summary>Returns a test for the keys to reserve if transactions keep blocking this read, or null if it reserves
    /// none.</summary>
    public virtual Func<Key, bool>? KeysToReserve(KeyHashing hashing) => null;
}
