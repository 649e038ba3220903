using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Transactions;

/// <summary>To the region of a node that leads a shard: whoever has begun this transaction is gone, or slow. Go on with it.</summary>
/// <param name="Key">Of the shard that says so.</param>
/// <param name="Deciders">One key of each shard that may decide. Empty if this shard has decided, and
/// <paramref name="Keys"/> are of the shards that have not confirmed it.</param>
/// <param name="Keys">Else all of the part that waits.</param>
internal sealed record UnfinishedTransaction(
    Key Key, Guid Transaction, ImmutableArray<Key> Deciders, ImmutableArray<Key> Keys) : KvRequest(Key)
{
    /// <summary>The id that the waiting part has reserved, if any.</summary>
    public ReservedId? Reserved { get; init; }

    public override bool IsWrite => true;

    internal override RequestType Type => RequestTypes.FinishTransaction;

    internal override bool IsInternalWrite => true;
}
