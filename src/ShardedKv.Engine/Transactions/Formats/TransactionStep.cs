using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Transactions;

/// <summary>The numbers are in the log's format: TransactionMessage.Kind.</summary>
internal enum StepKind
{
    /// <summary>Compares and does the shard's part. Of several shards it is the last one's, and decides for all of them.</summary>
    Commit = 1,

    /// <summary>Compares, and locks the part's keys until it is resolved.</summary>
    Prepare = 2,

    /// <summary>Does the part as it was decided, or gives it up, and unlocks its keys.</summary>
    Resolve = 3,

    /// <summary>Asks the shard that decides how it was decided. Was it not, then it is aborted from now on.</summary>
    Settle = 4,

    /// <summary>To the shard that decides: these have resolved their parts. Once all have, the decision is forgotten.</summary>
    Confirm = 5,

    /// <summary>Asks whether the shard's part still waits: then the answer is Abort, else None.</summary>
    Ask = 6,
}

/// <summary>The numbers are in the log's and the store's formats.</summary>
internal enum Decision
{
    None = 0,
    Then = 1,
    Else = 2,
    Abort = 3,
}

/// <summary>The request id and the digest under which the last shard of a parallel commit must keep its answer, whoever
/// applies its part. No other request can use that id while the part is prepared.</summary>
internal sealed record ReservedId(RequestId Id, Guid Digest);

/// <summary>What a transaction asks of one shard.</summary>
/// <param name="Key">Any of that shard.</param>
internal sealed record TransactionStep(Key Key, StepKind Kind, Guid Transaction) : KvWrite(Key)
{
    public ImmutableArray<Compare> If { get; init; } = [];

    public ImmutableArray<KvRequest> Then { get; init; } = [];

    public ImmutableArray<KvRequest> Else { get; init; } = [];

    /// <summary>Prepare: of the shard that decides. Commit, Confirm: one of each shard that is prepared. Resolve: all of the part's, so that the log itself says what an entry changes.</summary>
    public ImmutableArray<Key> Keys { get; init; } = [];

    /// <summary>Commit: what the shards before it leave open: Then, or Else where a comparison does not hold. Resolve: as it was decided.</summary>
    public Decision Decision { get; init; }

    /// <summary>Commit: branches that cannot be done, since another shard has refused an operation of theirs.</summary>
    public bool ThenIsRefused { get; init; }

    /// <summary>As <see cref="ThenIsRefused"/>.</summary>
    public bool ElseIsRefused { get; init; }

    /// <summary>Follows the rules of <see cref="FeatureLevels.TransactionAttempts"/>. Prepare: the keys do not
    /// expire while they are locked. Commit: the answer names the attempt; the decision Abort stands for a lost lock.
    /// Resolve: the prepare may still be on its way, and must then do nothing.</summary>
    public bool IsAttempt { get; init; }

    /// <summary>Follows the rules of <see cref="FeatureLevels.ParallelCommits"/>. Prepare: <see cref="Keys"/> has one
    /// key of every other shard, any of which may decide. Resolve: it decides the transaction, unless a Settle has come
    /// first.</summary>
    public bool IsParallel { get; init; }

    /// <summary>Set in the Prepare and the Resolve of a parallel commit's last shard, if the transaction has an id.
    /// </summary>
    public ReservedId? Reserved { get; init; }

    /// <summary>Commit, and Resolve in a parallel commit: an encoded StepResult with what the prepared shards have
    /// found. The last shard keeps it with its answer, for retries.</summary>
    public ReadOnlyMemory<byte> Found { get; init; }

    /// <summary>Set: a retry is recognized by the digest of the whole transaction, which all attempts share. It is sent
    /// in the session stamp, not in the step.</summary>
    public Guid? TransactionDigest { get; init; }

    /// <summary>All keys that it compares, reads or writes.</summary>
    public IEnumerable<Key> PartKeys => If.Select(compare => compare.Key).Concat(Then.Concat(Else).Select(operation => operation.Key)).Distinct();

    internal override RequestType Type => RequestTypes.Transaction;

    internal override Guid? RetryDigest => TransactionDigest;

    internal override IEnumerable<KvRequest> Parts => Then.Concat(Else);

    internal override IEnumerable<Touch> OwnFootprint =>
        If.Select(compare => Touch.OfKey(compare.Key, Access.Read)).Concat(base.OwnFootprint);

    internal override int NeededLevel => IsParallel || Reserved is not null ? FeatureLevels.ParallelCommits
        : IsAttempt ? FeatureLevels.TransactionAttempts
        : 0;

    /// <summary>This Resolve, sent under the id that its part has reserved.</summary>
    public TransactionStep Under(ReservedId reserved, ReadOnlyMemory<byte> found) =>
        this with { Reserved = reserved, Id = reserved.Id, TransactionDigest = reserved.Digest, Found = found };
}

/// <summary>What a shard answers to a <see cref="TransactionStep"/>: as it is stored (StepResult), without the words of refusals.</summary>
internal sealed record StepDone(long Number, ReadOnlyMemory<byte> Value) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(StepDone? other) => other is not null && Number == other.Number && Value.Span.SequenceEqual(other.Value.Span);

    public override int GetHashCode() => HashCode.Combine(Number, Value.Length);

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
