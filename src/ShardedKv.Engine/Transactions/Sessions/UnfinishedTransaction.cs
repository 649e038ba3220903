using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Transactions;

/// <summary>Asks a region to finish a transaction whose coordinator has failed, given up or is too slow.
/// <c>TransactionRecovery</c> carries it out.</summary>
/// <param name="Key">A key of the shard that holds the prepared part or the decision.</param>
/// <param name="Deciders">For a prepared part, one key of each shard that may decide. It is empty for a
/// decision.</param>
/// <param name="Keys">For a prepared part, all of its keys. For a decision, one key of each shard that has not
/// confirmed it.</param>
internal sealed record UnfinishedTransaction(
    Key Key, Guid Transaction, ImmutableArray<Key> Deciders, ImmutableArray<Key> Keys) : KvRequest(Key)
{
    /// <summary>The request ID that the prepared part has reserved, if any.</summary>
    public ReservedId? Reserved { get; init; }

    public override bool IsWrite => true;

    internal override RequestType Type => RequestTypes.FinishTransaction;

    internal override bool IsInternalWrite => true;
}
