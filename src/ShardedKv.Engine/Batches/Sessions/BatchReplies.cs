using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Batches;

/// <summary>The replies of a batch's operations as its shard keeps them, in one value: StoredBatchMessage of store.proto. Without the words of refusals, which another version may put
/// differently: replicas would part.</summary>
internal static class BatchReplies
{
    private const int RepliesField = 1;

    public static byte[] Encode(List<StoredReply> replies)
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

    /// <exception cref="CoreFormatException">Not the replies of a batch.</exception>
    public static ImmutableArray<KvReply> Decode(ReadOnlyMemory<byte> bytes) =>
        [.. BatchCodec.Items(bytes).Select(item => KeptReply.Decode(item).Reply.ToReply())];
}
