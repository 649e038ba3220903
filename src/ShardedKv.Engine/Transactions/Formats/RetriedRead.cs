using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Transactions;

/// <summary>A read that is sent again after it was answered <see cref="KeyLocked"/>.</summary>
/// <param name="FoundLockedAt">The shard's time at the first such answer. The read need not wait for a transaction that
/// locked its key after that.</param>
internal sealed record RetriedRead(KvRequest Read, LogTime FoundLockedAt) : ShardQuery(Read.Key)
{
    public override bool WasLocked => true;

    internal override RequestType Type => Read.Type;

    internal override ReadTier? ReadAt => Read.ReadAt;

    internal override ReadTurn? Turn => Read.Turn;

    internal override KvRequest WithTurn(ReadTurn? turn) => this with { Read = Read.WithTurn(turn) };

    internal override bool IsLongRead => Read.IsLongRead;

    internal override IEnumerable<Touch> OwnFootprint => Read.OwnFootprint;

    public override Func<Key, bool>? KeysToReserve(KeyHashing hashing) =>
        (Read as ShardQuery)?.KeysToReserve(hashing);

    internal override RoutingKey PlaceBy(KeyHashing hashing) => Read.PlaceBy(hashing);
}
