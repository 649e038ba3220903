using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Batches;

/// <summary>Encodes and decodes a batch's operations (<c>BatchMessage</c> of log.proto), which fill the request's value
/// field, and their replies between nodes (<c>BatchDoneMessage</c> of reply.proto).</summary>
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

    /// <param name="operations">The operations, as slices of <paramref name="bytes"/>.</param>
    /// <returns>False unless the bytes are a non-empty list of operations on single keys.</returns>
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

    /// <exception cref="CoreFormatException">The bytes are not a valid list of replies.</exception>
    public static ImmutableArray<KvReply> Decode(ReadOnlyMemory<byte> replies) =>
        [.. Items(replies).Select(ReplyCodec.Decode)];

    /// <exception cref="CoreFormatException">The bytes are not a valid list.</exception>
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
