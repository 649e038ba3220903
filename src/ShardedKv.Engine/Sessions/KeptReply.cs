using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Sessions;

/// <summary>Holds one reply that a session stores for retries. Its format is StoredReplyMessage in
/// store.proto.</summary>
/// <param name="Sequence">The write's sequence number; 0 for a reply inside a batch.</param>
/// <param name="Of">The name and digest of the write that it answers. They are stored only in a numbered
/// session.</param>
internal readonly record struct KeptReply(
    long Sequence, StoredReply Reply, (SessionId Name, RequestDigest Digest)? Of = null)
{
    private const int NameField = 6;
    private const int DigestField = 7;

    public int Size =>
        WireWriter.SizeOfNumber(Sequence) + WireWriter.SizeOfNumber((long)Reply.Kind)
        + WireWriter.SizeOfNumber(Reply.Number)
        + WireWriter.SizeOfBytes(Reply.Value.Length) + WireWriter.SizeOfNumber(Reply.LeftOut ? 1 : 0)
        + (Of is null ? 0 : 2 * WireWriter.SizeOfMessage(16));

    public void Write(ref WireWriter writer)
    {
        writer.Number(1, Sequence);
        writer.Number(2, (long)Reply.Kind);
        writer.Number(3, Reply.Number);
        writer.Bytes(4, Reply.Value.Span);
        writer.Number(5, Reply.LeftOut ? 1 : 0);
        if (Of is var (name, digest))
        {
            writer.Id(NameField, name.Value);
            writer.Id(DigestField, digest.Value);
        }
    }

    public static KeptReply Decode(ReadOnlyMemory<byte> bytes)
    {
        long sequence = 0, kind = 0, number = 0, leftOut = 0;
        ReadOnlyMemory<byte> value = default;
        SessionId? name = null;
        RequestDigest digest = default;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    sequence = reader.ReadNumber(type);
                    break;
                case 2:
                    kind = reader.ReadNumber(type);
                    break;
                case 3:
                    number = reader.ReadNumber(type);
                    break;
                case 4:
                    value = reader.ReadBytes(type);
                    break;
                case 5:
                    leftOut = reader.ReadNumber(type);
                    break;
                case NameField:
                    name = new SessionId(reader.ReadId(type));
                    break;
                case DigestField:
                    digest = new RequestDigest(reader.ReadId(type));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return new KeptReply(
            sequence,
            new StoredReply((ReplyKind)kind, number, value, leftOut != 0),
            name is { } given ? (given, digest) : null);
    }
}
