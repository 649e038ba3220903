using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Sessions;

/// <summary>Holds one reply that a session stores for retries. Its format is StoredReplyMessage in
/// store.proto.</summary>
/// <param name="Sequence">The write's sequence number; 0 for a reply inside a batch.</param>
/// <param name="Identity">The name and digest of the write that it answers. They are stored only in a numbered
/// session.</param>
internal readonly record struct KeptReply(
    long Sequence, StoredReply Reply, (SessionId Name, RequestDigest Digest)? Identity = null)
{
    private const int NameField = 6;
    private const int DigestField = 7;

    public int Size =>
        WireWriter.SizeOfNumber(Sequence) + WireWriter.SizeOfNumber((long)Reply.Kind)
        + WireWriter.SizeOfNumber(Reply.Number)
        + WireWriter.SizeOfBytes(Reply.Value.Length) + WireWriter.SizeOfNumber(Reply.LeftOut ? 1 : 0)
        + (Identity is null ? 0 : 2 * WireWriter.SizeOfMessage(16));

    public void Write(ref WireWriter writer)
    {
        writer.Number(1, Sequence);
        writer.Number(2, (long)Reply.Kind);
        writer.Number(3, Reply.Number);
        writer.Bytes(4, Reply.Value.Span);
        writer.Number(5, Reply.LeftOut ? 1 : 0);
        if (Identity is var (name, digest))
        {
            writer.Id(NameField, name.Value);
            writer.Id(DigestField, digest.Value);
        }
    }

    public static KeptReply Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var reply = new StoredReply((ReplyKind)fields.Number(2), fields.Number(3), fields.Bytes(4), fields.Flag(5));
        var digest = new RequestDigest(fields.Id(DigestField) ?? default);
        return new KeptReply(
            fields.Number(1), reply, fields.Id(NameField) is { } name ? (new SessionId(name), digest) : null);
    }
}
