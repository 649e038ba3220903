using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Requests for many keys, which are never in a log: KeysMessage and BatchMessage of log.proto, in the place of a request's value.</summary>
internal static class ManyCodec
{
    private const int ValueField = 3;
    private const int KeyField = 1;
    private const int BytesMaxField = 2;

    /// <returns>Null: a request of another kind.</returns>
    public static byte[]? Encode(KvRequest request) => request switch
    {
        GetMany get => Encode(get),
        PutMany put => Encode(new Batch([.. put.Puts])),
        _ => null,
    };

    /// <summary>Keys and values are slices of <paramref name="request"/>.</summary>
    /// <returns>Null: a request of another kind.</returns>
    /// <exception cref="CoreFormatException">One for many keys that this program does not know.</exception>
    public static KvRequest? Decode(ReadOnlyMemory<byte> request)
    {
        var reader = new WireReader(request);
        var kind = reader.TryReadTag(out var field, out var type) && field == 1 ? (RequestKind)reader.ReadNumber(type) : RequestKind.None;
        if (kind is not (RequestKind.GetMany or RequestKind.PutMany))
        {
            return null;
        }

        ReadOnlyMemory<byte> value = default;
        while (reader.TryReadTag(out field, out type))
        {
            if (field == ValueField)
            {
                value = reader.ReadBytes(type);
            }
            else
            {
                reader.Skip(type);
            }
        }

        return kind == RequestKind.GetMany ? ReadKeys(value) with { Tier = ReadTierView.Of(request).ToTier() }
            : BatchCodec.TryRead(value, out var puts) && puts.TrueForAll(put => put.Kind == RequestKind.Put) ? new PutMany([.. puts.Select(put => (Put)put.ToRequest())])
            : throw new CoreFormatException("a PutMany request does not contain a valid list of puts");
    }

    private static byte[] Encode(GetMany get)
    {
        var size = WireWriter.SizeOfNumber(get.ShardBytesMax);
        foreach (var key in get.Keys)
        {
            size += WireWriter.SizeOfMessage(key.Memory.Length);
        }

        var tier = ReadTierView.Of(get);
        var bytes = new byte[WireWriter.SizeOfNumber((long)RequestKind.GetMany) + WireWriter.SizeOfMessage(size) + tier.Size];
        var writer = new WireWriter(bytes);
        writer.Number(1, (long)RequestKind.GetMany);
        writer.Message(ValueField, size);
        foreach (var key in get.Keys)
        {
            writer.Bytes(KeyField, key.Span);
        }

        writer.Number(BytesMaxField, get.ShardBytesMax);
        tier.Write(ref writer);
        return bytes;
    }

    private static byte[] Encode(Batch puts)
    {
        var size = BatchCodec.SizeOf(puts);
        var bytes = new byte[WireWriter.SizeOfNumber((long)RequestKind.PutMany) + WireWriter.SizeOfMessage(size)];
        var writer = new WireWriter(bytes);
        writer.Number(1, (long)RequestKind.PutMany);
        writer.Message(ValueField, size);
        BatchCodec.Write(ref writer, puts);
        return bytes;
    }

    private static GetMany ReadKeys(ReadOnlyMemory<byte> bytes)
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

        return keys.Count > 0 && bytesMax is >= 0 and <= GetMany.ReadBytesMax
            ? new GetMany(keys.DrainToImmutable()) { ShardBytesMax = (int)bytesMax }
            : throw new CoreFormatException(
                $"a GetMany request is invalid: {keys.Count} keys, limit of {bytesMax} bytes");
    }
}
