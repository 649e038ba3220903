using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Batches;

/// <summary>Encodes the replies of a batch's operations as the one value that the shard stores for retries:
/// <c>StoredBatchMessage</c> of store.proto.</summary>
/// <remarks>Error messages are not stored, because another version may word them differently, and replicas would then
/// diverge.</remarks>
internal static class BatchReplies
{
    private const int RepliesField = 1;

    public static byte[] Encode(IReadOnlyList<StoredReply> replies)
    {
        var bytes = new byte[replies.Sum(reply => WireWriter.SizeOfMessage(new KeptReply(0, reply).Size))];
        var writer = new WireWriter(bytes);
        foreach (var reply in replies)
        {
            var kept = new KeptReply(0, reply);
            writer.Message(RepliesField, kept.Size);
            kept.Write(ref writer);
        }

        return bytes;
    }

    /// <exception cref="CoreFormatException">The bytes are not a valid list of stored replies.</exception>
    public static ImmutableArray<KvReply> Decode(ReadOnlyMemory<byte> bytes) =>
        [.. BatchCodec.Items(bytes).Select(item => KeptReply.Decode(item).Reply.ToReply())];
}
