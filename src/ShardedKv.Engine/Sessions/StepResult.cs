using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Sessions;

/// <summary>What a shard says to its part of a transaction: StepResultMessage of store.proto. Kept with the session, so it has no words of refusals.</summary>
/// <param name="Decision">Commit, Settle: how it was decided. Prepare: Abort when that was decided already, else None. Resolve: None when there is no such part any more.</param>
internal sealed record StepResult(Decision Decision)
{
    /// <summary>The first key whose comparison does not hold here.</summary>
    public Key? Conflict { get; init; }

    /// <summary>The first operation of Then that cannot be done.</summary>
    public (Key Key, StoredReply Why)? ThenRefused { get; init; }

    public (Key Key, StoredReply Why)? ElseRefused { get; init; }

    /// <summary>Of the operations that were done, in their order.</summary>
    public List<StoredReply> Replies { get; init; } = [];

    public StoredReply ToStored()
    {
        var refusals = new[] { ThenRefused, ElseRefused }.Select((refused, place) => (Field: 2 + place, Bytes: refused is var (key, why) ? Encode(key, why) : [])).ToArray();
        var replies = BatchReplies.Encode(Replies);
        var conflict = Conflict is { } there ? there.Span : default;
        var bytes = new byte[WireWriter.SizeOfBytes(conflict.Length) + refusals.Sum(refused => WireWriter.SizeOfBytes(refused.Bytes.Length)) + WireWriter.SizeOfBytes(replies.Length)];
        var writer = new WireWriter(bytes);
        writer.Bytes(1, conflict);
        foreach (var (field, refused) in refusals)
        {
            writer.Bytes(field, refused);
        }

        writer.Bytes(4, replies);
        return new StoredReply(ReplyKind.StepDone, (long)Decision, bytes);
    }

    /// <exception cref="CoreFormatException">Not a result of a step.</exception>
    public static StepResult Of(StepDone done)
    {
        ReadOnlyMemory<byte> conflict = default, then = default, otherwise = default, replies = default;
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
