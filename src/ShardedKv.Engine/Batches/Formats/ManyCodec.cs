using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Batches;

/// <summary>Encodes and decodes the requests for many keys, which are never logged. Their value field holds a
/// <c>KeysMessage</c> or a <c>BatchMessage</c> of log.proto.</summary>
internal static class ManyCodec
{
    private const int ValueField = 3;
    private const int KeyField = 1;
    private const int BytesMaxField = 2;

    /// <param name="bytesMax">The <see cref="GetShardKeys.BytesMax"/>, or 0 for a client's
    /// <see cref="GetMany"/>.</param>
    public static byte[] Encode(ImmutableArray<Key> keys, int bytesMax, ReadTierView tier)
    {
        var size = WireWriter.SizeOfNumber(bytesMax);
        foreach (var key in keys)
        {
            size += WireWriter.SizeOfMessage(key.Memory.Length);
        }

        var kind = (long)RequestTypes.GetMany.Kind;
        var bytes = new byte[WireWriter.SizeOfNumber(kind) + WireWriter.SizeOfMessage(size) + tier.Size];
        var writer = new WireWriter(bytes);
        writer.Number(1, kind);
        writer.Message(ValueField, size);
        foreach (var key in keys)
        {
            writer.Bytes(KeyField, key.Span);
        }

        writer.Number(BytesMaxField, bytesMax);
        tier.Write(ref writer);
        return bytes;
    }

    public static byte[] Encode(PutMany request)
    {
        var puts = new Batch([.. request.Puts]);
        var (kind, size) = ((long)request.Type.Kind, BatchCodec.SizeOf(puts));
        var bytes = new byte[WireWriter.SizeOfNumber(kind) + WireWriter.SizeOfMessage(size)];
        var writer = new WireWriter(bytes);
        writer.Number(1, kind);
        writer.Message(ValueField, size);
        BatchCodec.Write(ref writer, puts);
        return bytes;
    }

    /// <returns>A <see cref="GetMany"/> or a <see cref="GetShardKeys"/>, with slices of the bytes as keys.</returns>
    /// <exception cref="CoreFormatException">The list of keys is invalid.</exception>
    public static KvRequest DecodeGets(ReadOnlyMemory<byte> request) =>
        ReadKeys(ValueOf(request), ReadTierView.Of(request).ToTier());

    /// <summary>Keys and values are slices of <paramref name="request"/>.</summary>
    /// <exception cref="CoreFormatException">The list of puts is invalid.</exception>
    public static PutMany DecodePuts(ReadOnlyMemory<byte> request)
    {
        var puts = BatchCodec.TryRead(ValueOf(request), out var parts)
            ? parts.Select(part => part.ToRequest()).OfType<Put>().ToImmutableArray()
            : [];
        return !puts.IsEmpty && puts.Length == parts.Count
            ? new PutMany(puts)
            : throw new CoreFormatException("a PutMany request does not contain a valid list of puts");
    }

    private static ReadOnlyMemory<byte> ValueOf(ReadOnlyMemory<byte> request)
    {
        ReadOnlyMemory<byte> value = default;
        var reader = new WireReader(request);
        while (reader.TrySeek(ValueField, out var type))
        {
            value = reader.ReadBytes(type);
        }

        return value;
    }

    private static KvRequest ReadKeys(ReadOnlyMemory<byte> bytes, ReadTier tier)
    {
        var keys = ImmutableArray.CreateBuilder<Key>();
        var bytesMax = 0L;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case KeyField:
                    var length = reader.ReadBytes(type);
                    keys.Add(Key.TryOf(length, out var key) ? key : throw new CoreFormatException(
                        $"a key in a multi-key request has an invalid length of {length.Length} bytes"));
                    break;
                case BytesMaxField:
                    bytesMax = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        if (keys.Count == 0 || bytesMax is < 0 or > GetMany.ReadBytesMax)
        {
            throw new CoreFormatException(
                $"a GetMany request is invalid: {keys.Count} keys, limit of {bytesMax} bytes");
        }

        return bytesMax == 0
            ? new GetMany(keys.DrainToImmutable()) { Tier = tier }
            : new GetShardKeys(keys.DrainToImmutable(), tier, (int)bytesMax);
    }
}
