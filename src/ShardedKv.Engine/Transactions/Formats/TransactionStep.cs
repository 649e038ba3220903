using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Transactions;

/// <summary>Lists the steps of the commit protocol. The numbers are part of the log format:
/// <c>TransactionMessage.Kind</c>.</summary>
internal enum StepKind
{
    /// <summary>Evaluates the shard's comparisons, decides the transaction, and applies the shard's part. If there are
    /// several shards, it goes to the last one, which decides for all.</summary>
    Commit = 1,

    /// <summary>Evaluates the shard's comparisons, tries its operations without applying them, and locks their keys
    /// until a <see cref="Resolve"/>.</summary>
    Prepare = 2,

    /// <summary>Applies or discards a prepared part according to the decision, and unlocks its keys.</summary>
    Resolve = 3,

    /// <summary>Asks the deciding shard for the decision. If there is none yet, that shard records an abort.</summary>
    QueryOutcome = 4,

    /// <summary>Tells the deciding shard which shards have resolved their parts. Once all have, it can forget the
    /// decision.</summary>
    Acknowledge = 5,

    /// <summary>Asks whether the shard's part is still prepared. The reply's decision is <c>Abort</c> if it is, and
    /// <c>None</c> otherwise.</summary>
    Ask = 6,
}

/// <summary>The outcome of a transaction: undecided, committed with one of its two branches, or aborted. The numbers
/// are part of the log and store formats.</summary>
internal enum Decision
{
    None = 0,
    Then = 1,
    Else = 2,
    Abort = 3,
}

/// <summary>The request ID and the digest under which the last shard of a parallel commit must store its reply,
/// whichever node resolves its part. No other request can use that ID while the part is prepared.</summary>
internal sealed record ReservedId(RequestId Id, Guid Digest);

/// <summary>One step of the commit protocol, which a coordinator sends to one shard.</summary>
/// <param name="Key">Any key of that shard, by which the step is routed.</param>
/// <param name="Transaction">The ID of the attempt that the step belongs to.</param>
internal sealed record TransactionStep(Key Key, StepKind Kind, Guid Transaction) : KvWrite(Key)
{
    public ImmutableArray<Compare> If { get; init; } = [];

    public ImmutableArray<KvRequest> Then { get; init; } = [];

    public ImmutableArray<KvRequest> Else { get; init; } = [];

    /// <summary>In a commit, the parts of other shards of the same group, which it applies too.</summary>
    public ImmutableArray<TransactionStep> Joined { get; init; } = [];

    /// <summary>Whether the sender does not wait for a locked key, so that the leader must not hold the step back. A
    /// commit with <see cref="Joined"/> parts then aborts its attempt. The sender sets it there after some waiting,
    /// because the keys of several shards may never be free all at once.</summary>
    public bool GivesUp { get; init; }

    /// <summary>Only the step that encodes a whole transaction has them. No shard gets that one.</summary>
    public ImmutableArray<CollectionReads> Reads { get; init; } = [];

    /// <summary>Like <see cref="Reads"/>, it is only for a whole transaction.</summary>
    public bool OutcomeOnly { get; init; }

    /// <summary>Keys whose meaning depends on <see cref="Kind"/>. A prepare has one key of the deciding shard. A commit
    /// has one key of each prepared shard, and a confirm one of each shard that has resolved its part. A resolve has
    /// all keys of the part, so that the log alone shows what the entry changes. A settle may have the keys of the part
    /// that asks.</summary>
    public ImmutableArray<Key> Keys { get; init; } = [];

    /// <summary>In a commit, the branch that the prepared shards allow: <c>Then</c>, or <c>Else</c> if one of their
    /// comparisons failed. In a resolve, the final decision.</summary>
    public Decision Decision { get; init; }

    /// <summary>In a commit, whether another shard has refused an operation of <see cref="Then"/>, so that this branch
    /// cannot be applied.</summary>
    public bool ThenIsRefused { get; init; }

    /// <summary>Like <see cref="ThenIsRefused"/>, for <see cref="Else"/>.</summary>
    public bool ElseIsRefused { get; init; }

    /// <summary>Whether the step follows the rules of <see cref="FeatureLevels.TransactionAttempts"/>. A prepare then
    /// keeps its keys from expiring while they are locked. A commit's reply names the attempt, and a commit with the
    /// decision <c>Abort</c> means that the fencing token was refused. A resolve may overtake its prepare, which must
    /// then do nothing.</summary>
    public bool IsAttempt { get; init; }

    /// <summary>Whether the step follows the rules of <see cref="FeatureLevels.ParallelCommits"/>. In a prepare,
    /// <see cref="Keys"/> then has one key of every other shard, any of which may decide. A resolve decides the
    /// transaction, unless a settle has arrived first.</summary>
    public bool IsParallel { get; init; }

    /// <summary>The reserved request ID. It is set in the prepare and the resolve of a parallel commit's last shard, if
    /// the transaction has an ID.</summary>
    public ReservedId? Reserved { get; init; }

    /// <summary>In a commit, or in the resolve of a parallel commit, an encoded <c>StepResult</c> with the conflicts
    /// and refusals that the prepared shards have found. The last shard stores it with its reply, for
    /// retries.</summary>
    public ReadOnlyMemory<byte> Found { get; init; }

    /// <summary>The digest of the whole transaction, which all attempts share. If it is set, the shard recognizes a
    /// retry by it. It is sent in the session stamp, not in the step.</summary>
    public Guid? TransactionDigest { get; init; }

    /// <summary>All keys that the step compares, reads or writes.</summary>
    public IEnumerable<Key> PartKeys =>
        If.Select(compare => compare.Key).Concat(Then.Concat(Else).Select(operation => operation.Key)).Distinct();

    internal override RequestType Type => RequestTypes.Transaction;

    internal override Guid? RetryDigest => TransactionDigest;

    internal override IEnumerable<KvRequest> Parts =>
        Else.IsEmpty && Joined.IsEmpty ? ImmutableCollectionsMarshal.AsArray(Then)!
        : Then.Concat(Else).Concat(Joined.SelectMany(part => part.Parts));

    internal override IEnumerable<Touch> OwnFootprint =>
        If.Concat(Joined.SelectMany(part => part.If)).Select(compare => Touch.OfKey(compare.Key, Access.Read))
            .Concat(base.OwnFootprint);

    internal override int NeededLevel => !Joined.IsEmpty ? FeatureLevels.Lookups
        : IsParallel || Reserved is not null ? FeatureLevels.ParallelCommits
        : IsAttempt ? FeatureLevels.TransactionAttempts
        : 0;

    /// <summary>Returns a copy of this resolve that is sent under the request ID which its part has reserved.</summary>
    public TransactionStep Under(ReservedId reserved, ReadOnlyMemory<byte> found) =>
        this with { Reserved = reserved, Id = reserved.Id, TransactionDigest = reserved.Digest, Found = found };
}

/// <summary>A shard's reply to a <see cref="TransactionStep"/>, in the form in which the shard stores it.
/// <c>StepResult</c> decodes it.</summary>
/// <param name="Number">The <see cref="Decision"/>.</param>
/// <param name="Value">The rest of the encoded result, which contains no error messages.</param>
internal sealed record StepDone(long Number, ReadOnlyMemory<byte> Value) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(StepDone? other) =>
        other is not null && Number == other.Number && Value.Span.SequenceEqual(other.Value.Span);

    public override int GetHashCode() => HashCode.Combine(Number, Value.Length);

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
