using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Formats;

/// <summary>Identifies the kind of a reply. The numbers are part of the wire and stored formats:
/// <c>ReplyMessage.Kind</c>.</summary>
internal enum ReplyKind
{
    None = 0,
    Done = 1,
    Found = 2,
    NotFound = 3,
    WrongShard = 4,
    NotLeader = 5,
    Busy = 6,
    Unavailable = 7,
    OutcomeUnknown = 8,
    Rejected = 9,
    ConditionFailed = 10,
    Replaced = 11,
    TooStale = 12,
    Restored = 13,
    ReadOnly = 14,
    Counted = 15,
    BatchDone = 16,
    Scanned = 17,
    Watched = 19,
    Compacted = 20,
    ManyAnswered = 21,
    StepDone = 22,
    TransactionDone = 23,
    TransactionRefused = 24,
    LockHeld = 25,
    LockTaken = 26,
    LockLost = 27,
    LockReleased = 28,
    TokenUnknown = 29,
    RangeDeleted = 30,
    RangePartlyDeleted = 31,
    KeysDeleted = 32,
    OutOfOrder = 33,
    CutAnswer = 34,
    EntitiesWritten = 35,
    EntityRecovered = 36,
    LookedUp = 37,
}

/// <summary>Encodes and decodes the replies that nodes send to each other, as <c>ReplyMessage</c> of reply.proto. The
/// retry delay of a <see cref="Busy"/> is rounded up to whole milliseconds.</summary>
internal static class ReplyCodec
{
    private const int Format = 1;

    public static byte[] Encode(KvReply reply)
    {
        var (kind, number, text) = Parts(reply);
        var value = ValueOf(reply);
        var leftOut = reply is ConditionFailed { Current: { Value: null } } ? 1 : 0;
        var mark = reply.Mark.GetValueOrDefault();
        var time = reply.ShardTime is { } told ? told.UnixMilliseconds + 1 : 0;
        var expiry = (long)Math.Ceiling((reply as Found)?.ExpiresIn?.TotalMilliseconds ?? 0);
        var utf8 = text is null ? default : Encoding.UTF8.GetBytes(text);
        var next = reply switch
        {
            Scanned { Next: { } key } => key.Memory,
            TransactionDone { Conflict: { } key } => key.Memory,
            TransactionRefused refused => refused.Key.Memory,
            _ => default,
        };
        var seen = ((reply as Watched)?.Next ?? reply.SeenInShards) is { IsEmpty: false } token ? token.Encode() : [];

        var bytes = new byte[WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfNumber((long)kind)
            + WireWriter.SizeOfNumber(number) + WireWriter.SizeOfBytes(value.Length)
            + WireWriter.SizeOfBytes(utf8?.Length ?? 0)
            + WireWriter.SizeOfNumber(leftOut) + WireWriter.SizeOfNumber(mark.Shard.Value)
            + WireWriter.SizeOfNumber(mark.Revision.Value)
            + WireWriter.SizeOfNumber(time) + WireWriter.SizeOfNumber(expiry) + WireWriter.SizeOfBytes(next.Length)
            + WireWriter.SizeOfBytes(seen.Length)];
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        writer.Number(2, (long)kind);
        writer.Number(3, number);
        writer.Bytes(4, value.Span);
        writer.Bytes(5, utf8);
        writer.Number(6, leftOut);
        writer.Number(7, mark.Shard.Value);
        writer.Number(8, mark.Revision.Value);
        writer.Number(9, time);
        writer.Number(ExpiryField.Number, expiry);
        writer.Bytes(14, next.Span);
        writer.Bytes(15, seen);
        return bytes;
    }

    /// <summary>Decodes a reply. Any value in it is a slice of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The bytes are not a reply, or have a kind that this version does not
    /// know.</exception>
    public static KvReply Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        fields.Format();
        var (kind, number, value, text) = (fields.Number(2), fields.Number(3), fields.Bytes(4), fields.Bytes(5));
        var (leftOut, shard, revision, time) = (fields.Flag(6), fields.Number(7), fields.Number(8), fields.Number(9));
        var (next, seen) = (fields.Bytes(14), fields.Bytes(15));
        var expiry = ExpiryField.Checked(fields.Number(ExpiryField.Number));
        if (shard is < 0 or > int.MaxValue || revision < 0 || time < 0)
        {
            throw new CoreFormatException(
                $"a reply has an invalid mark: shard {shard}, revision {revision}, time {time}");
        }

        KvReply reply = (ReplyKind)kind switch
        {
            ReplyKind.Done => new Done(new Revision(number)),
            ReplyKind.Found => new Found(value, new Revision(number)) { ExpiresIn = ExpiryField.ToTime(expiry) },
            ReplyKind.NotFound => new NotFound(),
            ReplyKind.WrongShard => new WrongShard(new ConfigNumber(number)),
            ReplyKind.NotLeader =>
                new NotLeader(text.IsEmpty ? null : new NodeName(Text(text))) { NothingDone = number == 1 },
            ReplyKind.TooStale => new TooStale(text.IsEmpty ? null : new NodeName(Text(text))),
            ReplyKind.Busy => new Busy(TimeSpan.FromMilliseconds(number)),
            ReplyKind.Unavailable => UnavailableReplies.Received(Text(text)),
            ReplyKind.OutcomeUnknown => new OutcomeUnknown(Text(text)) { IsUnsafeToRetry = number == 1 },
            ReplyKind.ConditionFailed => new ConditionFailed(Present(number, value, leftOut)),
            ReplyKind.Replaced => new Replaced(new Revision(number), value),
            ReplyKind.Counted => ReadCounted(number, value),
            ReplyKind.BatchDone => new BatchDone(BatchCodec.Decode(value)),
            ReplyKind.Restored => new Restored(number),
            ReplyKind.Rejected when number is (>= 1 and <= (long)RejectReason.ShardWritten)
                or (>= (long)RejectReason.RequestIdReused and <= (long)RejectReason.IsObject)
                or (long)RejectReason.CollectionChanged => new Rejected((RejectReason)number, Text(text)),
            ReplyKind.ReadOnly => new ReadOnly(Text(text)) { NodeRefusesWrites = number == 1 },
            ReplyKind.Scanned =>
                new Scanned(ScanCodec.DecodeRows(value), number, ScanCodec.KeyOf(next)) { Seen = SeenOf(seen) },
            ReplyKind.LookedUp => LookupCodec.DecodeReply(value) with { Seen = SeenOf(seen) },
            ReplyKind.ManyAnswered => new ManyAnswered(BatchCodec.Decode(value)) { Seen = SeenOf(seen) },
            ReplyKind.Watched => new Watched(ChangesCodec.Decode(value), SeenOf(seen)),
            ReplyKind.Compacted => new Compacted(),
            ReplyKind.StepDone => new StepDone(number, value),
            ReplyKind.TransactionDone =>
                new TransactionDone(ScanCodec.KeyOf(next), BatchCodec.Decode(value)) { Seen = SeenOf(seen) },
            ReplyKind.TransactionRefused when Decode(value) is Rejected why && ScanCodec.KeyOf(next) is { } refused =>
                new TransactionRefused(refused, why),
            ReplyKind.LockHeld or ReplyKind.LockTaken =>
                LockCodec.ReadReply(kind == (long)ReplyKind.LockHeld, number, value),
            ReplyKind.LockLost => new LockLost(),
            ReplyKind.LockReleased => new LockReleased(),
            ReplyKind.TokenUnknown => new TokenUnknown(),
            ReplyKind.OutOfOrder => new OutOfOrder(),
            ReplyKind.CutAnswer => CutCodec.DecodeAnswer(value),
            ReplyKind.EntitiesWritten => new EntitiesWritten(value),
            ReplyKind.EntityRecovered => new EntityRecovered(value),
            ReplyKind.RangeDeleted => new RangeDeleted(number) { Seen = SeenOf(seen) },
            ReplyKind.RangePartlyDeleted when Decode(value) is Rejected why =>
                new RangePartlyDeleted(number, why) { Seen = SeenOf(seen) },
            ReplyKind.KeysDeleted => new KeysDeleted(number, ScanCodec.KeyOf(value)),
            _ => throw new CoreFormatException($"a reply is invalid: kind {kind}, number {number}"),
        };
        return reply.At(new ShardId((int)shard), new Revision(revision), time == 0 ? null : new LogTime(time - 1));
    }

    /// <summary>Builds the current value that a failed condition reports. Revisions begin at 1, so 0 means that the key
    /// was absent. A large value is left out like any long one, because the stored head is not its content.</summary>
    internal static PresentValue? Present(long revision, ReadOnlyMemory<byte> value, bool leftOut) => revision == 0
        ? null
        : new(
            new Revision(revision), leftOut || ObjectHead.IsHead(value.Span) ? default(ReadOnlyMemory<byte>?) : value);

    /// <param name="sum">The counter's new value, encoded by <see cref="CounterText"/>.</param>
    internal static Counted ReadCounted(long revision, ReadOnlyMemory<byte> sum) =>
        CounterText.TryRead(sum.Span, out var number)
        ? new Counted(new Revision(revision), number)
        : throw new CoreFormatException("the reply to an increment has no number");

    private static ReadOnlyMemory<byte> ValueOf(KvReply reply) => reply switch
    {
        Found found => found.Value,
        Replaced replaced => replaced.Previous,
        Counted counted => CounterText.Of(counted.Value),
        BatchDone batch => BatchCodec.Encode(batch.Replies),
        ManyAnswered many => BatchCodec.Encode(many.Replies),
        ConditionFailed { Current.Value: { } value } => value,
        Scanned scanned => ScanCodec.Encode(scanned.Rows),
        LookedUp page => LookupCodec.Encode(page),
        Watched watched => ChangesCodec.Encode(watched.Changes),
        StepDone step => step.Value,
        EntityAnswer answer => answer.Encoded,
        CutAnswer cut => CutCodec.ValueOf(cut),
        TransactionDone done => BatchCodec.Encode(done.Replies),
        TransactionRefused refused => Encode(refused.Why),
        RangePartlyDeleted partly => Encode(partly.Why),
        KeysDeleted { Next: { } next } => next.Memory,
        LockHeld held => LockCodec.Encode(held.Token, held.ExpiresIn, 0),
        LockTaken taken => LockCodec.Encode(taken.By, taken.ExpiresIn, taken.Ahead),
        _ => default,
    };

    private static (ReplyKind Kind, long Number, string? Text) Parts(KvReply reply) => reply switch
    {
        Done done => (ReplyKind.Done, done.Revision.Value, null),
        Found found => (ReplyKind.Found, found.Revision.Value, null),
        NotFound => (ReplyKind.NotFound, 0, null),
        WrongShard wrong => (ReplyKind.WrongShard, wrong.Number.Value, null),
        NotLeader notLeader => (ReplyKind.NotLeader, notLeader.NothingDone ? 1 : 0, notLeader.Hint?.Value),
        TooStale stale => (ReplyKind.TooStale, 0, stale.Hint?.Value),
        Busy busy => (ReplyKind.Busy, (long)Math.Ceiling(busy.RetryAfter.TotalMilliseconds), null),
        KeyLocked => Parts(KeyLocked.ToReleased(reply)),
        Unavailable unavailable => (ReplyKind.Unavailable, 0, unavailable.Reason),
        OutcomeUnknown unknown => (ReplyKind.OutcomeUnknown, unknown.IsUnsafeToRetry ? 1 : 0, unknown.Reason),
        ConditionFailed failed => (ReplyKind.ConditionFailed, failed.Current?.Revision.Value ?? 0, null),
        Replaced replaced => (ReplyKind.Replaced, replaced.Revision.Value, null),
        Counted counted => (ReplyKind.Counted, counted.Revision.Value, null),
        BatchDone => (ReplyKind.BatchDone, 0, null),
        ManyAnswered => (ReplyKind.ManyAnswered, 0, null),
        Restored restored => (ReplyKind.Restored, restored.Rows, null),
        ReadOnly readOnly => (ReplyKind.ReadOnly, readOnly.NodeRefusesWrites ? 1 : 0, readOnly.Reason),
        Scanned scanned => (ReplyKind.Scanned, scanned.Count, null),
        LookedUp => (ReplyKind.LookedUp, 0, null),
        Watched => (ReplyKind.Watched, 0, null),
        Compacted => (ReplyKind.Compacted, 0, null),
        StepDone step => (ReplyKind.StepDone, step.Number, null),
        TransactionDone => (ReplyKind.TransactionDone, 0, null),
        TransactionRefused => (ReplyKind.TransactionRefused, 0, null),
        LockHeld held => (ReplyKind.LockHeld, held.Token.Number, null),
        LockTaken taken => (ReplyKind.LockTaken, taken.By.Number, null),
        LockLost => (ReplyKind.LockLost, 0, null),
        LockReleased => (ReplyKind.LockReleased, 0, null),
        TokenUnknown => (ReplyKind.TokenUnknown, 0, null),
        OutOfOrder => (ReplyKind.OutOfOrder, 0, null),
        CutAnswer => (ReplyKind.CutAnswer, 0, null),
        EntitiesWritten => (ReplyKind.EntitiesWritten, 0, null),
        EntityRecovered => (ReplyKind.EntityRecovered, 0, null),
        RangeDeleted deleted => (ReplyKind.RangeDeleted, deleted.Count, null),
        RangePartlyDeleted partly => (ReplyKind.RangePartlyDeleted, partly.Count, null),
        KeysDeleted deleted => (ReplyKind.KeysDeleted, deleted.Count, null),
        Rejected rejected => (ReplyKind.Rejected, (long)rejected.Reason, rejected.Detail),
        _ => throw new ArgumentOutOfRangeException(nameof(reply), reply, "unknown reply type"),
    };

    private static SessionToken SeenOf(ReadOnlyMemory<byte> seen) =>
        seen.IsEmpty ? SessionToken.Empty : SessionToken.Decode(seen);

    private static string Text(ReadOnlyMemory<byte> utf8) => Encoding.UTF8.GetString(utf8.Span);
}
