using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>What a scan has beside the fields of other requests, and its rows: ScanMessage in log.proto, ScannedRowMessage in reply.proto.</summary>
internal static class ScanCodec
{
    public const int Field = 14;

    private const int RowField = 1;

    /// <returns>Null: a request of another kind.</returns>
    /// <exception cref="CoreFormatException">A scan that this program does not know.</exception>
    public static Scan? Decode(ReadOnlyMemory<byte> request)
    {
        var reader = new WireReader(request);
        if (!reader.TryReadTag(out var field, out var type) || field != 1 || reader.ReadNumber(type) != (long)RequestKind.Scan)
        {
            return null;
        }

        while (reader.TryReadTag(out field, out type))
        {
            if (field == Field)
            {
                return Read(reader.ReadBytes(type)) with { Tier = ReadTierView.Of(request).ToTier() };
            }

            reader.Skip(type);
        }

        throw new CoreFormatException("a scan has no key range");
    }

    public static int SizeOf(Scan scan) => WireWriter.SizeOfMessage(SizeOfFields(scan));

    public static void Write(ref WireWriter writer, Scan scan)
    {
        writer.Message(Field, SizeOfFields(scan));
        writer.Bytes(1, Bytes(scan.Range.From));
        writer.Bytes(2, Bytes(scan.Range.To));
        writer.Bytes(3, Bytes(scan.After));
        writer.Number(4, scan.Limit);
        writer.Number(5, scan.Descending ? 1 : 0);
        writer.Number(6, (long)scan.Content);
        writer.Number(7, scan.Shard?.First ?? 0);
        writer.Number(8, scan.Shard?.End ?? 0);
        writer.Number(9, scan.ShardBytesMax);
    }

    /// <summary>One after the other, as they are read.</summary>
    public static byte[] Encode(ImmutableArray<ScannedRow> rows)
    {
        var size = 0;
        foreach (var row in rows)
        {
            size += WireWriter.SizeOfMessage(SizeOf(row));
        }

        var bytes = GC.AllocateUninitializedArray<byte>(size);
        var writer = new WireWriter(bytes);
        foreach (var row in rows)
        {
            writer.Message(RowField, SizeOf(row));
            writer.Bytes(1, row.Key.Span);
            writer.Number(2, row.Revision.Value);
            writer.Bytes(3, row.Value.Span);
            writer.Number(4, MillisecondsLeft(row));
        }

        return bytes;
    }

    /// <summary>Keys and values are slices of <paramref name="bytes"/>.</summary>
    public static ImmutableArray<ScannedRow> DecodeRows(ReadOnlyMemory<byte> bytes)
    {
        var rows = ImmutableArray.CreateBuilder<ScannedRow>();
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            if (field == RowField)
            {
                rows.Add(ReadRow(reader.ReadBytes(type)));
            }
            else
            {
                reader.Skip(type);
            }
        }

        return rows.DrainToImmutable();
    }

    /// <returns>Null: the field is absent.</returns>
    public static Key? KeyOf(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty ? null
        : Key.TryOf(bytes, out var key) ? key
        : throw new CoreFormatException($"a scan's key has an invalid length of {bytes.Length} bytes");

    private static ReadOnlySpan<byte> Bytes(Key? key) => key is { } there ? there.Span : default;

    private static int SizeOf(ScannedRow row) =>
        WireWriter.SizeOfBytes(row.Key.Memory.Length) + WireWriter.SizeOfNumber(row.Revision.Value) + WireWriter.SizeOfBytes(row.Value.Length)
        + WireWriter.SizeOfNumber(MillisecondsLeft(row));

    /// <returns>0 if the key never expires.</returns>
    private static long MillisecondsLeft(ScannedRow row) => (long)Math.Ceiling(row.ExpiresIn?.TotalMilliseconds ?? 0);

    private static int SizeOfFields(Scan scan) =>
        WireWriter.SizeOfBytes(Bytes(scan.Range.From).Length) + WireWriter.SizeOfBytes(Bytes(scan.Range.To).Length) + WireWriter.SizeOfBytes(Bytes(scan.After).Length)
        + WireWriter.SizeOfNumber(scan.Limit) + WireWriter.SizeOfNumber(scan.Descending ? 1 : 0) + WireWriter.SizeOfNumber((long)scan.Content)
        + WireWriter.SizeOfNumber(scan.Shard?.First ?? 0) + WireWriter.SizeOfNumber(scan.Shard?.End ?? 0) + WireWriter.SizeOfNumber(scan.ShardBytesMax);

    private static Scan Read(ReadOnlyMemory<byte> bytes)
    {
        ReadOnlyMemory<byte> from = default, to = default, after = default;
        long limit = 0, descending = 0, content = 0, first = 0, end = 0, bytesMax = 0;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    from = reader.ReadBytes(type);
                    break;
                case 2:
                    to = reader.ReadBytes(type);
                    break;
                case 3:
                    after = reader.ReadBytes(type);
                    break;
                case 4:
                    limit = reader.ReadNumber(type);
                    break;
                case 5:
                    descending = reader.ReadNumber(type);
                    break;
                case 6:
                    content = reader.ReadNumber(type);
                    break;
                case 7:
                    first = reader.ReadNumber(type);
                    break;
                case 8:
                    end = reader.ReadNumber(type);
                    break;
                case 9:
                    bytesMax = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return limit is >= 1 and <= Scan.LimitMax && content is >= (long)ScanContent.Values and <= (long)ScanContent.Count
            && first >= 0 && end is >= 0 and <= RoutingRange.EndMax && (end == 0 || first < end) && bytesMax is >= 0 and <= Scan.BytesMax
            ? new Scan(new KeyRange(KeyOf(from), KeyOf(to)))
            {
                After = KeyOf(after),
                Limit = (int)limit,
                Descending = descending != 0,
                Content = (ScanContent)content,
                Shard = end == 0 ? null : new RoutingRange(first, end),
                ShardBytesMax = (int)bytesMax,
            }
            : throw new CoreFormatException(
                $"a scan is invalid: limit of {limit} rows and {bytesMax} bytes, content {content}, range [{first}, "
                + $"{end})");
    }

    private static ScannedRow ReadRow(ReadOnlyMemory<byte> bytes)
    {
        ReadOnlyMemory<byte> key = default, value = default;
        long revision = 0, left = 0;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    key = reader.ReadBytes(type);
                    break;
                case 2:
                    revision = reader.ReadNumber(type);
                    break;
                case 3:
                    value = reader.ReadBytes(type);
                    break;
                case 4:
                    left = ExpiryField.Checked(reader.ReadNumber(type));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return KeyOf(key) is { } named && revision >= 1
            ? new ScannedRow(named, new Revision(revision), value) { ExpiresIn = ExpiryField.ToTime(left) }
            : throw new CoreFormatException(
                $"a scanned row is invalid: key of {key.Length} bytes, revision {revision}");
    }
}
