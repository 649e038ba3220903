using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Scans;

namespace ShardedKv.Engine.Watches;

/// <summary>Encodes and decodes the fields that only watch requests have: WatchMessage of log.proto.</summary>
internal static class WatchCodec
{
    public const int Field = 11;

    /// <returns>A <see cref="Watch"/>, a <see cref="PollChanges"/> or a <see cref="ProbeShard"/>.</returns>
    /// <exception cref="CoreFormatException">The watch has no key range, or is malformed.</exception>
    public static KvRequest Decode(ReadOnlyMemory<byte> request)
    {
        var reader = new WireReader(request);
        return reader.TrySeek(Field, out var type)
            ? Read(reader.ReadBytes(type))
            : throw new CoreFormatException("a watch has no key range");
    }

    /// <param name="request">The encoded fields that all requests have.</param>
    /// <param name="shard">Null for a client's watch of all shards.</param>
    public static byte[] AddTo(
        ReadOnlySpan<byte> request,
        KeyRange range,
        RoutingRange? shard,
        SessionToken? from,
        bool wantsPersistence = false)
    {
        var token = from?.Encode() ?? [];
        var size = WireWriter.SizeOfBytes(Bytes(range.From).Length)
            + WireWriter.SizeOfBytes(Bytes(range.To).Length)
            + WireWriter.SizeOfBytes(token.Length)
            + WireWriter.SizeOfNumber(shard?.First ?? 0)
            + WireWriter.SizeOfNumber(shard?.End ?? 0)
            + WireWriter.SizeOfNumber(wantsPersistence ? 1 : 0);
        var bytes = new byte[request.Length + WireWriter.SizeOfMessage(size)];
        var writer = new WireWriter(bytes);
        writer.Raw(request);
        writer.Message(Field, size);
        writer.Bytes(1, Bytes(range.From));
        writer.Bytes(2, Bytes(range.To));
        writer.Bytes(3, token);
        writer.Number(4, shard?.First ?? 0);
        writer.Number(5, shard?.End ?? 0);
        writer.Number(6, wantsPersistence ? 1 : 0);
        return bytes;
    }

    private static ReadOnlySpan<byte> Bytes(Key? key) => key is { } there ? there.Span : default;

    private static KvRequest Read(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (first, last, from) = (fields.Bytes(1), fields.Bytes(2), fields.Bytes(3));
        var (start, end, wantsPersistence) = (fields.Number(4), fields.Number(5), fields.Flag(6));
        if (start < 0 || end is < 0 or > RoutingRange.EndMax || (end != 0 && start >= end))
        {
            throw new CoreFormatException($"a watch has the invalid shard range [{start}, {end})");
        }

        var range = new KeyRange(ScanCodec.KeyOf(first), ScanCodec.KeyOf(last));
        var token = from.IsEmpty ? null : SessionToken.Decode(from);
        return end == 0 ? new Watch(range) { From = token }
            : token is null ? new ProbeShard(range, new RoutingRange(start, end))
            : new PollChanges(range, new RoutingRange(start, end), token) { WantsPersistence = wantsPersistence };
    }
}
