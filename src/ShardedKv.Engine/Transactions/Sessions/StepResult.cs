using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>What a shard says to its part of a transaction: StepResultMessage of store.proto. Kept with the session, so it has no words of refusals.</summary>
/// <param name="Decision">Commit, Settle: how it was decided. Prepare: Abort when nothing was prepared, else None. Resolve: None when there is no such part any more.</param>
internal sealed record StepResult(Decision Decision)
{
    /// <summary>The first key whose comparison does not hold here.</summary>
    public Key? Conflict { get; init; }

    /// <summary>Of a step with <see cref="TransactionStep.IsAttempt"/>: the place of that comparison, because a key can
    /// be compared more than once. A shard counts in its part's list, a coordinator in the transaction's.</summary>
    public int? ConflictPlace { get; init; }

    /// <summary>The first operation of Then that cannot be done.</summary>
    public (Key Key, StoredReply Why)? ThenRefused { get; init; }

    public (Key Key, StoredReply Why)? ElseRefused { get; init; }

    /// <summary>Of the operations that were done, in their order.</summary>
    public List<StoredReply> Replies { get; init; } = [];

    /// <summary>Of a commit with <see cref="TransactionStep.IsAttempt"/>: the attempt that was decided, which is an
    /// earlier one if the transaction is a retry. Null: the attempt had been aborted before its commit came.</summary>
    public Guid? Attempt { get; init; }

    /// <summary>With <see cref="Attempt"/>: its <see cref="TransactionStep.Found"/>.</summary>
    public ReadOnlyMemory<byte> FoundBytes { get; init; }

    /// <summary>What the other shards found when <see cref="Attempt"/> prepared them.</summary>
    public StepResult Found => Of(new StepDone((long)Decision.None, FoundBytes));

    /// <summary>Whether the decision is for one of the two branches.</summary>
    public bool IsCommit => Decision is Decision.Then or Decision.Else;

    public StoredReply ToStored() => new(ReplyKind.StepDone, (long)Decision, Encode());

    /// <summary>Everything but the decision.</summary>
    public byte[] Encode()
    {
        byte[] then = ThenRefused is var (thenKey, thenWhy) ? Encode(thenKey, thenWhy) : [];
        byte[] otherwise = ElseRefused is var (elseKey, elseWhy) ? Encode(elseKey, elseWhy) : [];
        var replies = BatchReplies.Encode(Replies);
        var conflict = Conflict is { } there ? there.Span : default;
        var bytes = new byte[WireWriter.SizeOfBytes(conflict.Length) + WireWriter.SizeOfBytes(then.Length)
            + WireWriter.SizeOfBytes(otherwise.Length) + WireWriter.SizeOfBytes(replies.Length)
            + (Attempt is null ? 0 : WireWriter.SizeOfMessage(16)) + WireWriter.SizeOfBytes(FoundBytes.Length)
            + WireWriter.SizeOfNumber(ConflictPlace + 1 ?? 0)];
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
        writer.Number(7, ConflictPlace + 1 ?? 0);
        return bytes;
    }

    /// <exception cref="CoreFormatException">Not a result of a step.</exception>
    public static StepResult Of(StepDone done)
    {
        ReadOnlyMemory<byte> conflict = default, then = default, otherwise = default, replies = default, found = default;
        Guid? attempt = null;
        int? place = null;
        var reader = new WireReader(done.Value);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    conflict = reader.ReadBytes(type);
                    break;
                case 2:
                    then = reader.ReadBytes(type);
                    break;
                case 3:
                    otherwise = reader.ReadBytes(type);
                    break;
                case 4:
                    replies = reader.ReadBytes(type);
                    break;
                case 5:
                    attempt = reader.ReadId(type);
                    break;
                case 6:
                    found = reader.ReadBytes(type);
                    break;
                case 7:
                    place = (int)reader.ReadNumber(type) - 1;
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return new StepResult((Decision)done.Number)
        {
            Conflict = conflict.IsEmpty ? null : Key.Of(conflict),
            ThenRefused = then.IsEmpty ? null : DecodeRefusal(then),
            ElseRefused = otherwise.IsEmpty ? null : DecodeRefusal(otherwise),
            Replies = [.. BatchCodec.Items(replies).Select(item => KeptReply.Decode(item).Reply)],
            ConflictPlace = place,
            Attempt = attempt,
            FoundBytes = found,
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
        ReadOnlyMemory<byte> key = default, why = default;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    key = reader.ReadBytes(type);
                    break;
                case 2:
                    why = reader.ReadBytes(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return (Key.Of(key), KeptReply.Decode(why).Reply);
    }
}
