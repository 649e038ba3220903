using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>A shard's result for one step of a transaction: <c>StepResultMessage</c> of store.proto. It is stored for
/// retries, so it contains no error messages.</summary>
/// <param name="Decision">For a commit or a settle, the decision. For a prepare, <c>None</c> on success and
/// <c>Abort</c> if nothing was prepared. For a resolve, the decision that was applied, or <c>None</c> if the part was
/// no longer prepared.</param>
internal sealed record StepResult(Decision Decision)
{
    private const int JoinedField = 8;

    /// <summary>The most common result, in which nothing is decided, has failed or was applied.</summary>
    public static StepResult Nothing { get; } = new(Decision.None);

    /// <summary>The key of the first comparison that failed, or null if all of them hold.</summary>
    public Key? Conflict { get; init; }

    /// <summary>The index of the failed comparison, because a key can be compared more than once. A shard sets it only
    /// for a step with <see cref="TransactionStep.IsAttempt"/>, as an index into its part. A coordinator converts it to
    /// an index into the whole transaction.</summary>
    public int? ConflictIndex { get; init; }

    /// <summary>The first operation of the <c>Then</c> branch that was refused, or null if none was.</summary>
    public (Key Key, StoredReply Why)? ThenRefused { get; init; }

    public (Key Key, StoredReply Why)? ElseRefused { get; init; }

    /// <summary>The replies of the operations that were applied, in their order.</summary>
    public IReadOnlyList<StoredReply> Replies { get; init; } = [];

    /// <summary>For a commit with <see cref="TransactionStep.IsAttempt"/>, the attempt that was decided, which is an
    /// earlier one if the transaction is a retry. It is null if the attempt had been aborted before its commit
    /// arrived.</summary>
    public Guid? Attempt { get; init; }

    /// <summary>The <see cref="TransactionStep.Found"/> of the decided <see cref="Attempt"/>.</summary>
    public ReadOnlyMemory<byte> FoundBytes { get; init; }

    /// <summary>The conflicts and refusals that the other shards found when <see cref="Attempt"/> prepared
    /// them.</summary>
    public StepResult Found => Of(new StepDone((long)Decision.None, FoundBytes));

    /// <summary>For a commit, the results of its <see cref="TransactionStep.Joined"/> parts, in their order.</summary>
    public IReadOnlyList<StepResult> Joined { get; init; } = [];

    /// <summary>For a joined part, the revision that its shard had afterwards.</summary>
    public ShardMark? Mark { get; init; }

    /// <summary>Whether the decision is for one of the two branches.</summary>
    public bool IsCommit => Decision is Decision.Then or Decision.Else;

    /// <summary>Whether a comparison has failed, or an operation was refused.</summary>
    public bool HasFindings =>
        Conflict is not null || ConflictIndex is not null || ThenRefused is not null || ElseRefused is not null;

    public StoredReply ToStored() => new(ReplyKind.StepDone, (long)Decision, Encode());

    /// <summary>Encodes everything except the decision, which is stored as the reply's number.</summary>
    public byte[] Encode()
    {
        if (ReferenceEquals(this, Nothing))
        {
            return [];
        }

        byte[] then = ThenRefused is var (thenKey, thenWhy) ? Encode(thenKey, thenWhy) : [];
        byte[] otherwise = ElseRefused is var (elseKey, elseWhy) ? Encode(elseKey, elseWhy) : [];
        var replies = BatchReplies.Encode(Replies);
        byte[][] joined = [.. Joined.Select(static part => part.Encode())];
        var (shard, revision) = (Mark?.Shard.Value ?? 0, Mark?.Revision.Value ?? 0);
        var conflict = Conflict is { } there ? there.Span : default;
        var bytes = new byte[WireWriter.SizeOfBytes(conflict.Length) + WireWriter.SizeOfBytes(then.Length)
            + WireWriter.SizeOfBytes(otherwise.Length) + WireWriter.SizeOfBytes(replies.Length)
            + (Attempt is null ? 0 : WireWriter.SizeOfMessage(16)) + WireWriter.SizeOfBytes(FoundBytes.Length)
            + WireWriter.SizeOfNumber(ConflictIndex + 1 ?? 0)
            + joined.Sum(static part => WireWriter.SizeOfMessage(part.Length))
            + WireWriter.SizeOfNumber(shard) + WireWriter.SizeOfNumber(revision)];
        var writer = new WireWriter(bytes);
        writer.Bytes(1, conflict);
        writer.Bytes(2, then);
        writer.Bytes(3, otherwise);
        writer.Bytes(4, replies);
        if (Attempt is { } attempt)
        {
            writer.Id(5, attempt);
        }

        writer.Bytes(6, FoundBytes.Span);
        writer.Number(7, ConflictIndex + 1 ?? 0);
        foreach (var part in joined)
        {
            writer.Message(JoinedField, part.Length);
            writer.Raw(part);
        }

        writer.Number(9, shard);
        writer.Number(10, revision);
        return bytes;
    }

    /// <exception cref="CoreFormatException">The reply does not contain a valid result.</exception>
    public static StepResult Of(StepDone done)
    {
        if (done is { Number: (long)Decision.None, Value.IsEmpty: true })
        {
            return Nothing;
        }

        var fields = new WireFields(done.Value);
        var (conflict, then, otherwise) = (fields.Bytes(1), fields.Bytes(2), fields.Bytes(3));
        var (replies, attempt, found) = (fields.Bytes(4), fields.Id(5), fields.Bytes(6));
        int? place = fields.Has(7) ? (int)fields.Number(7) - 1 : null;
        return new StepResult((Decision)done.Number)
        {
            Conflict = conflict.IsEmpty ? null : Key.Of(conflict),
            ThenRefused = then.IsEmpty ? null : DecodeRefusal(then),
            ElseRefused = otherwise.IsEmpty ? null : DecodeRefusal(otherwise),
            Replies = [.. BatchCodec.Items(replies).Select(item => KeptReply.Decode(item).Reply)],
            ConflictIndex = place,
            Attempt = attempt,
            FoundBytes = found,
            Joined = fields.Has(JoinedField)
                ? WireReader.ReadAll(done.Value, JoinedField, part => Of(done with { Value = part }), int.MaxValue)
                : [],
            Mark = fields.Has(10) ? new(new((int)fields.Number(9)), new(fields.Number(10))) : null,
        };
    }

    private static byte[] Encode(Key key, in StoredReply why)
    {
        var kept = new KeptReply(0, why);
        var bytes = new byte[WireWriter.SizeOfBytes(key.Memory.Length) + WireWriter.SizeOfMessage(kept.Size)];
        var writer = new WireWriter(bytes);
        writer.Bytes(1, key.Span);
        writer.Message(2, kept.Size);
        kept.Write(ref writer);
        return bytes;
    }

    private static (Key Key, StoredReply Why) DecodeRefusal(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return (Key.Of(fields.Bytes(1)), KeptReply.Decode(fields.Bytes(2)).Reply);
    }
}
