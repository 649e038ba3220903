using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Compares keys, then does one of two lists of operations, all of it or nothing, whichever shards the keys lie in; answered <see cref="TransactionDone"/> or <see cref="TransactionRefused"/>.
/// Nobody sees it half done: linearizable reads of its keys wait for the end.
/// </summary>
/// <remarks>To read first and write only if nothing has changed, compare with the revisions that were read (<see cref="IfRevision"/>). Within one shard it is one log entry. Over two it takes
/// three, one after the other, and one more for each further shard; keys with the same text in braces lie together (<see cref="KeyHashing.Tag"/>).</remarks>
/// <example>
/// <code>
/// var reply = await store.AskAsync(new Transaction(
///     If: [new Compare(stock, new IfRevision(seen.Revision))],
///     Then: [new Increment(stock, -1), new Append(orders, order)],
///     Else: [new Get(stock)]));
/// </code>
/// </example>
/// <param name="If">All of them have to hold for <paramref name="Then"/>. None: they do.</param>
/// <param name="Then">Gets, and writes without a <see cref="KvWrite.Id"/>; done in their order, each seeing what those before it have done. An operation's own condition may fail and keeps no other back.</param>
/// <param name="Else">The same, when a comparison does not hold.</param>
public sealed record Transaction(ImmutableArray<Compare> If, ImmutableArray<KvRequest> Then, ImmutableArray<KvRequest> Else) : KvWrite(First(If, Then, Else))
{
    /// <summary>Comparisons and operations together. More are <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int OperationsMax = 1000;

    /// <summary>Of all of them, as they are sent: 2 MiB. More is <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int BytesMax = 2 * 1024 * 1024;

    private static Key First(ImmutableArray<Compare> compares, ImmutableArray<KvRequest> then, ImmutableArray<KvRequest> otherwise) =>
        compares is [var compare, ..] ? compare.Key
        : then is [var operation, ..] ? operation.Key
        : otherwise is [var other, ..] ? other.Key
        : default;
}

/// <summary>What a <see cref="Transaction"/> asks of a key.</summary>
public readonly record struct Compare(Key Key, Condition Condition);

/// <summary>A <see cref="Transaction"/> was applied, once.</summary>
/// <param name="Conflict">The first key whose comparison did not hold, and Else was done; null: all held, and Then was.</param>
/// <param name="Replies">What each operation of that list found or did, in their order.</param>
public sealed record TransactionDone(Key? Conflict, ImmutableArray<KvReply> Replies) : KvReply
{
    /// <summary>Of each shard a state that has all that was read and written here, for reads with <see cref="ReadTier.Session"/> that are to be no older. No part of what was answered,
    /// as a <see cref="KvReply.Mark"/>.</summary>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    public override bool MaySendAgain => false;

    public bool Equals(TransactionDone? other) => other is not null && Conflict == other.Conflict && new BatchDone(Replies).Equals(new BatchDone(other.Replies));

    public override int GetHashCode() => HashCode.Combine(Conflict, Replies.Length);
}

/// <summary>An operation of a <see cref="Transaction"/> cannot be done, and so nothing was.</summary>
/// <param name="Key">The operation's.</param>
public sealed record TransactionRefused(Key Key, Rejected Why) : KvReply
{
    public override bool MaySendAgain => false;
}
