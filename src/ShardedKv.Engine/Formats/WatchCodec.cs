using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>What a watch has beside the fields of other requests: WatchMessage in log.proto.</summary>
internal static class WatchCodec
{
    public const int Field = 11;

    /// <returns>Null: a request of another kind.</returns>
    /// <exception cref="CoreFormatException">A watch that this program does not know.</exception>
    public static Watch? Decode(ReadOnlyMemory<byte> request)
    {
        var reader = new WireReader(request);
        if (!reader.TryReadTag(out var field, out var type) || field != 1 || reader.ReadNumber(type) != (long)RequestKind.Watch)
        {
            return null;
        }

        while (reader.TryReadTag(out field, out type))
        {
            if (field == Field)
            {
                return Read(reader.ReadBytes(type));
            }

            reader.Skip(type);
        }

        throw new CoreFormatException("a watch has no key range");
    }

    public static int SizeOf(Watch watch) => WireWriter.SizeOfMessage(SizeOfFields(watch, From(watch)));

    public static void Write(ref WireWriter writer, Watch watch)
    {
        var from = From(watch);
        writer.Message(Field, SizeOfFields(watch, from));
        writer.Bytes(1, Bytes(watch.Range.From));
        writer.Bytes(2, Bytes(watch.Range.To));
        writer.Bytes(3, from);
        writer.Number(4, watch.Shard?.First ?? 0);
        writer.Number(5, watch.Shard?.End ?? 0);
    }

    private static byte[] From(Watch watch) => watch.From?.Encode() ?? [];

    private static ReadOnlySpan<byte> Bytes(Key? key) => key is { } there ? there.Span : default;

    private static int SizeOfFields(Watch watch, byte[] from) =>
        WireWriter.SizeOfBytes(Bytes(watch.Range.From).Length) + WireWriter.SizeOfBytes(Bytes(watch.Range.To).Length) + WireWriter.SizeOfBytes(from.Length)
        + WireWriter.SizeOfNumber(watch.Shard?.First ?? 0) + WireWriter.SizeOfNumber(watch.Shard?.End ?? 0);

    private static Watch Read(ReadOnlyMemory<byte> bytes)
    {
        ReadOnlyMemory<byte> first = default, last = default, from = default;
        long start = 0, end = 0;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    first = reader.ReadBytes(type);
                    break;
                case 2:
                    last = reader.ReadBytes(type);
                    break;
                case 3:
                    from = reader.ReadBytes(type);
                    break;
                case 4:
                    start = reader.ReadNumber(type);
                    break;
                case 5:
                    end = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return start >= 0 && end is >= 0 and <= RoutingRange.EndMax && (end == 0 || start < end)
            ? new Watch(new KeyRange(ScanCodec.KeyOf(first), ScanCodec.KeyOf(last)))
            {
                From = from.IsEmpty ? null : SessionToken.Decode(from),
                Shard = end == 0 ? null : new RoutingRange(start, end),
            }
            : throw new CoreFormatException($"a watch has the invalid shard range [{start}, {end})");
    }
}
