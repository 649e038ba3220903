using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Sessions;

/// <summary>What a shard keeps of a write's reply: only kinds that the command itself decided. Refusals of the stamp, WrongShard and
/// Busy are judged again each time, for nothing was done.</summary>
/// <param name="Value">Of ConditionFailed, Replaced, Counted, BatchDone and Found (only in a batch), and of Rejected where a value was the reason; empty otherwise.</param>
/// <param name="LeftOut">The value that was there is longer than a refusal carries. Of Rejected: <paramref name="Value"/> is its beginning.</param>
internal readonly record struct StoredReply(ReplyKind Kind, long Number, ReadOnlyMemory<byte> Value = default, bool LeftOut = false)
{
    /// <summary>Of a value that stood in the way: enough to recognize it by.</summary>
    private const int FoundBytesMax = 32;

    public static StoredReply Done(Revision revision) => new(ReplyKind.Done, revision.Value);

    /// <summary>Of a Get in a batch.</summary>
    public static StoredReply Found(Revision revision, ReadOnlyMemory<byte> value) => new(ReplyKind.Found, revision.Value, value);

    public static StoredReply BatchDone(List<StoredReply> replies) => new(ReplyKind.BatchDone, 0, BatchReplies.Encode(replies));

    public static StoredReply NotFound() => new(ReplyKind.NotFound, 0);

    public static StoredReply Rejected(RejectReason reason) => new(ReplyKind.Rejected, (long)reason);

    /// <param name="found">The value that stood in the way.</param>
    public static StoredReply Rejected(RejectReason reason, ReadOnlySpan<byte> found) =>
        new(ReplyKind.Rejected, (long)reason, found[..Math.Min(found.Length, FoundBytesMax)].ToArray(), found.Length > FoundBytesMax);

    /// <param name="sum">As a <see cref="CounterText"/>.</param>
    public static StoredReply Counted(Revision revision, ReadOnlyMemory<byte> sum) => new(ReplyKind.Counted, revision.Value, sum);

    public static StoredReply Replaced(Revision revision, ReadOnlyMemory<byte> previous) =>
        new(ReplyKind.Replaced, revision.Value, previous);

    public static StoredReply LockHeld(LockToken token, TimeSpan expiresIn) => new(ReplyKind.LockHeld, token.Number, LockCodec.Encode(token, expiresIn, 0));

    public static StoredReply LockTaken(LockToken by, int ahead, TimeSpan expiresIn) => new(ReplyKind.LockTaken, by.Number, LockCodec.Encode(by, expiresIn, ahead));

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
        ReplyKind.KeysDeleted => new KeysDeleted(Number, ScanCodec.KeyOf(Value)),
        ReplyKind.BatchDone => new BatchDone(BatchReplies.Decode(Value)),
        ReplyKind.Counted => ReplyCodec.ReadCounted(Number, Value),
        ReplyKind.Replaced => new Replaced(new Revision(Number), Value),
        ReplyKind.ConditionFailed => new ConditionFailed(ReplyCodec.Present(Number, Value, LeftOut)),
        _ => throw new Core.Formats.CoreFormatException($"unknown stored reply kind {Kind}"),
    };
}
