using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Sessions;

/// <summary>Holds the outcome of a write in the form that a shard stores for retries. Only outcomes that the command
/// itself decided are stored. A refused stamp, <c>WrongShard</c> and <c>Busy</c> mean that nothing was done, so a retry
/// is checked afresh.</summary>
/// <param name="Value">The payload of the reply, such as the value of ConditionFailed, Replaced, Counted or Found, the
/// replies of a batch, or the value that caused a rejection. It is empty for kinds that have none.</param>
/// <param name="LeftOut">Whether the key's value was too long to include. For a rejection, <paramref name="Value"/>
/// then holds its beginning.</param>
internal readonly record struct StoredReply(
    ReplyKind Kind, long Number, ReadOnlyMemory<byte> Value = default, bool LeftOut = false)
{
    /// <summary>A rejection includes this many bytes of the value that caused it, which is enough to recognize the
    /// value.</summary>
    private const int FoundBytesMax = 32;

    public static StoredReply Done(Revision revision) => new(ReplyKind.Done, revision.Value);

    /// <summary>Creates the reply to a get inside a batch.</summary>
    public static StoredReply Found(Revision revision, ReadOnlyMemory<byte> value) =>
        new(ReplyKind.Found, revision.Value, value);

    public static StoredReply BatchDone(List<StoredReply> replies) =>
        new(ReplyKind.BatchDone, 0, BatchReplies.Encode(replies));

    public static StoredReply NotFound() => new(ReplyKind.NotFound, 0);

    public static StoredReply Rejected(RejectReason reason) => new(ReplyKind.Rejected, (long)reason);

    /// <param name="found">The value that caused the rejection.</param>
    public static StoredReply Rejected(RejectReason reason, ReadOnlySpan<byte> found) =>
        new(
            ReplyKind.Rejected,
            (long)reason,
            found[..Math.Min(found.Length, FoundBytesMax)].ToArray(),
            found.Length > FoundBytesMax);

    /// <param name="sum">The counter's new value, encoded as a <see cref="CounterText"/>.</param>
    public static StoredReply Counted(Revision revision, ReadOnlyMemory<byte> sum) =>
        new(ReplyKind.Counted, revision.Value, sum);

    public static StoredReply Replaced(Revision revision, ReadOnlyMemory<byte> previous) =>
        new(ReplyKind.Replaced, revision.Value, previous);

    public static StoredReply LockHeld(LockToken token, TimeSpan expiresIn) =>
        new(ReplyKind.LockHeld, token.Number, LockCodec.Encode(token, expiresIn, 0));

    public static StoredReply LockTaken(LockToken by, int ahead, TimeSpan expiresIn) =>
        new(ReplyKind.LockTaken, by.Number, LockCodec.Encode(by, expiresIn, ahead));

    public static StoredReply KeysDeleted(long count, Key? next) =>
        new(ReplyKind.KeysDeleted, count, next?.Memory.ToArray());

    public static StoredReply FoundAbsent() => new(ReplyKind.ConditionFailed, 0);

    public static StoredReply FoundOther(Revision revision, ReadOnlyMemory<byte> value) => value.Length > PresentValue.BytesMax
        ? new(ReplyKind.ConditionFailed, revision.Value, default, LeftOut: true)
        : new(ReplyKind.ConditionFailed, revision.Value, value);

    public KvReply ToReply() => Kind switch
    {
        ReplyKind.Done => new Done(new Revision(Number)),
        ReplyKind.NotFound => new NotFound(),
        ReplyKind.Rejected => Rejections.Of((RejectReason)Number, Value.Span, LeftOut),
        ReplyKind.Found => new Found(Value, new Revision(Number)),
        ReplyKind.LockHeld or ReplyKind.LockTaken => LockCodec.ReadReply(Kind == ReplyKind.LockHeld, Number, Value),
        ReplyKind.LockLost => new LockLost(),
        ReplyKind.LockReleased => new LockReleased(),
        ReplyKind.StepDone => new StepDone(Number, Value),
        ReplyKind.EntitiesWritten => new EntitiesWritten(Value),
        ReplyKind.KeysDeleted => new KeysDeleted(Number, ScanCodec.KeyOf(Value)),
        ReplyKind.BatchDone => new BatchDone(BatchReplies.Decode(Value)),
        ReplyKind.Counted => ReplyCodec.ReadCounted(Number, Value),
        ReplyKind.Replaced => new Replaced(new Revision(Number), Value),
        ReplyKind.ConditionFailed => new ConditionFailed(ReplyCodec.Present(Number, Value, LeftOut)),
        _ => throw new Core.Wire.CoreFormatException($"unknown stored reply kind {Kind}"),
    };
}
