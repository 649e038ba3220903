using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Scans;

/// <summary>Encodes and decodes the fields that only scans have, and the rows of their replies. The formats are
/// ScanMessage in log.proto and ScannedRowMessage in reply.proto.</summary>
internal static class ScanCodec
{
    public const int Field = 14;

    private const int RowField = 1;

    /// <returns>A <see cref="Scan"/> or a <see cref="ScanShard"/>.</returns>
    /// <exception cref="CoreFormatException">The scan is malformed, or uses something that this version does not
    /// know.</exception>
    public static KvRequest Decode(ReadOnlyMemory<byte> request)
    {
        var reader = new WireReader(request);
        return reader.TrySeek(Field, out var type)
            ? Read(reader.ReadBytes(type), ReadTierView.Of(request).ToTier())
            : throw new CoreFormatException("a scan has no key range");
    }

    /// <param name="request">The encoded fields that all requests have.</param>
    /// <param name="shard">Null for a client's scan of all shards.</param>
    /// <param name="others">As <see cref="ScanShard.Others"/>.</param>
    public static byte[] AddTo(
        ReadOnlySpan<byte> request, Scan scan, RoutingRange? shard, int bytesMax, ImmutableArray<RoutingRange> others)
    {
        var othersSize = others.Sum(
            other => WireWriter.SizeOfVarint((ulong)other.First) + WireWriter.SizeOfVarint((ulong)other.End));
        var size = SizeOfFields(scan)
            + WireWriter.SizeOfBytes(othersSize)
            + WireWriter.SizeOfNumber(shard?.First ?? 0)
            + WireWriter.SizeOfNumber(shard?.End ?? 0)
            + WireWriter.SizeOfNumber(bytesMax);
        var bytes = new byte[request.Length + WireWriter.SizeOfMessage(size)];
        var writer = new WireWriter(bytes);
        writer.Raw(request);
        writer.Message(Field, size);
        writer.Bytes(1, Bytes(scan.Range.From));
        writer.Bytes(2, Bytes(scan.Range.To));
        writer.Bytes(3, Bytes(scan.After));
        writer.Number(4, scan.Limit);
        writer.Number(5, scan.Descending ? 1 : 0);
        writer.Number(6, (long)scan.Content);
        writer.Number(7, shard?.First ?? 0);
        writer.Number(8, shard?.End ?? 0);
        writer.Number(9, bytesMax);
        writer.Number(10, (long)scan.View);
        writer.Number(11, scan.ValueBytesMin);
        if (othersSize > 0)
        {
            writer.Message(12, othersSize);
            foreach (var other in others)
            {
                writer.Varint((ulong)other.First);
                writer.Varint((ulong)other.End);
            }
        }

        return bytes;
    }

    /// <summary>Encodes the rows one after another, in the given order.</summary>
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
        while (reader.TrySeek(RowField, out var type))
        {
            rows.Add(ReadRow(reader.ReadBytes(type)));
        }

        return rows.DrainToImmutable();
    }

    /// <returns>Null if the field is absent.</returns>
    public static Key? KeyOf(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty ? null
        : Key.TryOf(bytes, out var key) ? key
        : throw new CoreFormatException($"a scan's key has an invalid length of {bytes.Length} bytes");

    private static ReadOnlySpan<byte> Bytes(Key? key) => key is { } there ? there.Span : default;

    private static int SizeOf(ScannedRow row) =>
        WireWriter.SizeOfBytes(row.Key.Memory.Length) + WireWriter.SizeOfNumber(row.Revision.Value)
        + WireWriter.SizeOfBytes(row.Value.Length)
        + WireWriter.SizeOfNumber(MillisecondsLeft(row));

    /// <returns>0 if the key never expires.</returns>
    private static long MillisecondsLeft(ScannedRow row) => (long)Math.Ceiling(row.ExpiresIn?.TotalMilliseconds ?? 0);

    private static int SizeOfFields(Scan scan) =>
        WireWriter.SizeOfBytes(Bytes(scan.Range.From).Length) + WireWriter.SizeOfBytes(Bytes(scan.Range.To).Length)
        + WireWriter.SizeOfBytes(Bytes(scan.After).Length)
        + WireWriter.SizeOfNumber(scan.Limit) + WireWriter.SizeOfNumber(scan.Descending ? 1 : 0)
        + WireWriter.SizeOfNumber((long)scan.Content)
        + WireWriter.SizeOfNumber((long)scan.View) + WireWriter.SizeOfNumber(scan.ValueBytesMin);

    private static KvRequest Read(ReadOnlyMemory<byte> bytes, ReadTier tier)
    {
        var fields = new WireFields(bytes);
        var (from, to, after) = (fields.Bytes(1), fields.Bytes(2), fields.Bytes(3));
        var (limit, descending, content) = (fields.Number(4), fields.Number(5), fields.Number(6));
        var (first, end, bytesMax) = (fields.Number(7), fields.Number(8), fields.Number(9));
        var (view, valueBytesMin, others) = (fields.Number(10), fields.Number(11), fields.Bytes(12));
        if (limit is < 1 or > Scan.LimitMax || content is < (long)ScanContent.Values or > (long)ScanContent.Count
            || first < 0 || end is < 0 or > RoutingRange.EndMax || (end != 0 && first >= end)
            || bytesMax is < 0 or > Scan.BytesMax || view is < 0 or > (long)ScanView.Locks)
        {
            throw new CoreFormatException(
                $"a scan is invalid: limit of {limit} rows and {bytesMax} bytes, content {content}, range [{first}, "
                + $"{end})");
        }

        var scan = new Scan(new KeyRange(KeyOf(from), KeyOf(to)))
        {
            After = KeyOf(after),
            Limit = (int)limit,
            Descending = descending != 0,
            Content = (ScanContent)content,
            Tier = tier,
            View = (ScanView)view,
            ValueBytesMin = valueBytesMin,
        };
        return end == 0 ? scan : new ScanShard(scan, new RoutingRange(first, end), (int)bytesMax)
        {
            Others = ReadOthers(others, scan, end),
        };
    }

    /// <param name="end">The end of the request's first shard.</param>
    private static ImmutableArray<RoutingRange> ReadOthers(ReadOnlyMemory<byte> packed, Scan scan, long end)
    {
        var others = ImmutableArray.CreateBuilder<RoutingRange>();
        var reader = new WireReader(packed);
        while (!reader.IsAtEnd)
        {
            var other = new RoutingRange((long)reader.ReadVarint(), (long)reader.ReadVarint());
            if (other.First < end || other.End <= other.First || other.End > RoutingRange.EndMax
                || others.Count + 1 == ScanShard.ShardsMax || scan.View != ScanView.Keys)
            {
                throw new CoreFormatException($"a scan cannot have {other} as its shard number {others.Count + 2}");
            }

            others.Add(other);
            end = other.End;
        }

        return others.Count == 0 ? [] : others.DrainToImmutable();
    }

    private static ScannedRow ReadRow(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (key, revision, value) = (fields.Bytes(1), fields.Number(2), fields.Bytes(3));
        var left = ExpiryField.Checked(fields.Number(4));
        return KeyOf(key) is { } named && revision >= 1
            ? new ScannedRow(named, new Revision(revision), value) { ExpiresIn = ExpiryField.ToTime(left) }
            : throw new CoreFormatException(
                $"a scanned row is invalid: key of {key.Length} bytes, revision {revision}");
    }
}
