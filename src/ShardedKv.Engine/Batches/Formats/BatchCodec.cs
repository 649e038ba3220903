using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Batches;

/// <summary>The operations of a batch, which stand in the place of a request's value, and their replies between nodes: BatchMessage in log.proto and BatchDoneMessage in reply.proto.</summary>
internal static class BatchCodec
{
    private const int ItemsField = 1;

    public static int SizeOf(Batch batch)
    {
        var size = 0;
        foreach (var operation in batch.Operations)
        {
            size += SizeOfOne(operation);
        }

        return size;
    }

    public static int SizeOfOne(KvRequest operation) =>
        WireWriter.SizeOfMessage(RequestCodec.SizeOf(RequestCodec.AsPart(operation)));

    public static void Write(ref WireWriter writer, Batch batch)
    {
        foreach (var operation in batch.Operations)
        {
            var bare = RequestCodec.AsPart(operation);
            writer.Message(ItemsField, RequestCodec.SizeOf(bare));
            RequestCodec.Write(ref writer, bare);
        }
    }

    /// <param name="operations">Slices of <paramref name="bytes"/>.</param>
    /// <returns>False: not the operations of a batch.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out List<RequestView> operations)
    {
        operations = [];
        try
        {
            var items = Items(bytes);
            operations.Capacity = items.Count;
            foreach (var item in items)
            {
                operations.Add(RequestView.Of(item));
            }
        }
        catch (CoreFormatException)
        {
            return false;
        }

        return operations.Count > 0 && operations.TrueForAll(operation => operation.Type.IsOperation);
    }

    public static byte[] Encode(ImmutableArray<KvReply> replies)
    {
        var parts = replies.Select(ReplyCodec.Encode).ToArray();
        var bytes = new byte[parts.Sum(part => WireWriter.SizeOfMessage(part.Length))];
        var writer = new WireWriter(bytes);
        foreach (var part in parts)
        {
            writer.Message(ItemsField, part.Length);
            writer.Raw(part);
        }

        return bytes;
    }

    /// <exception cref="CoreFormatException">Not the replies of a batch.</exception>
    public static ImmutableArray<KvReply> Decode(ReadOnlyMemory<byte> replies) => [.. Items(replies).Select(ReplyCodec.Decode)];

    /// <exception cref="CoreFormatException">Not a list.</exception>
    internal static List<ReadOnlyMemory<byte>> Items(ReadOnlyMemory<byte> bytes)
    {
        var items = new List<ReadOnlyMemory<byte>>();
        var reader = new WireReader(bytes);
        while (reader.TrySeek(ItemsField, out var type))
        {
            items.Add(reader.ReadBytes(type));
        }

        return items;
    }
}
