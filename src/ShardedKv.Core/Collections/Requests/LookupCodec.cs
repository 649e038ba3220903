using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Collections;

/// <summary>Encodes a <see cref="Lookup"/> without its tier, and its reply without its marks. The formats are
/// LookupMessage in log.proto and LookedUpMessage in reply.proto.</summary>
internal static class LookupCodec
{
    private const int PartsMax = 2;

    public static WireBuilder Encode(Lookup lookup) => new WireBuilder()
        .Bytes(1, lookup.Keys.Name.Span).Number(2, lookup.Definition.Value)
        .Each(3, lookup.Query.Others.Prepend(lookup.Query.Order), Write)
        .Number(4, lookup.Query.IsDescending ? 1 : 0).Number(5, lookup.Query.SkipsRepeats ? 1 : 0)
        .Bytes(6, lookup.After.GetValueOrDefault().Span).Number(7, lookup.Offset).Number(8, lookup.Limit)
        .Number(9, (long)lookup.Content);

    /// <exception cref="CoreFormatException">The bytes are no valid lookup.</exception>
    public static Lookup Decode(ReadOnlyMemory<byte> bytes, ReadTier tier)
    {
        var fields = new WireFields(bytes);
        var (name, offset, limit, content) = (fields.Bytes(1), fields.Number(7), fields.Number(8), fields.Number(9));
        var conditions = WireReader.ReadAll(bytes, 3, ConditionOf, IndexQuery.ConditionsMax);
        if (!CollectionKeys.IsName(name.Span) || conditions is [] || offset is < 0 or > long.MaxValue / 2
            || limit is < 1 or > Scan.LimitMax || content is < (long)ScanContent.Values or > (long)ScanContent.Count)
        {
            throw new CoreFormatException(
                $"a lookup is invalid: {conditions.Length} conditions, offset {offset}, limit {limit}, "
                + $"content {content}");
        }

        var query = new IndexQuery(conditions[0], [.. conditions.AsSpan(1)])
        {
            IsDescending = fields.Flag(4),
            SkipsRepeats = fields.Flag(5),
        };
        return new(new(Key.Of(name)), new(fields.Number(2)), query)
        {
            After = KeyOf(fields.Bytes(6)),
            Offset = offset,
            Limit = (int)limit,
            Content = (ScanContent)content,
            Tier = tier,
        };
    }

    public static ReadOnlyMemory<byte> Encode(LookedUp reply) => new WireBuilder()
        .Each(1, reply.Rows, Write).Each(2, reply.Uncovered, Write).Number(3, reply.Skipped)
        .Bytes(4, reply.Next.GetValueOrDefault().Span).Written;

    /// <summary>Places, IDs and values are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The bytes are no valid reply.</exception>
    public static LookedUp DecodeReply(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return new([.. WireReader.ReadAll(bytes, 1, RowOf, Scan.LimitMax)], fields.Number(3), KeyOf(fields.Bytes(4)))
        {
            Uncovered = [.. WireReader.ReadAll(bytes, 2, RowOf, Scan.BytesMax)],
        };
    }

    public static void Write(WireBuilder message, IndexCondition condition) => message.Each(
        1, condition.Parts, static (part, one) => part.Number(1, (uint)one.Index).Each(2, one.Fields.All, Write));

    public static IndexCondition ConditionOf(ReadOnlyMemory<byte> bytes) =>
        WireReader.ReadAll(bytes, 1, PartOf, PartsMax) is var parts
            && (parts is [_] || (parts is [var one, var other] && one.Index != other.Index))
            ? new([.. parts])
            : throw new CoreFormatException("a lookup's condition needs one index, or two different ones");

    // No range is empty, so none ends at the empty bound.
    private static void Write(WireBuilder message, FieldRange range) => message.Bytes(1, range.From).Bytes(2, range.To);

    private static void Write(WireBuilder message, ScannedRow row) =>
        message.Bytes(1, row.Key.Span).Number(2, row.Revision.Value).Bytes(3, row.Value.Span);

    // Leaving out the values without a field can split one range.
    private static IndexPart PartOf(ReadOnlyMemory<byte> bytes) => new(
        (int)new WireFields(bytes).Number(1),
        FieldRanges.Union(WireReader.ReadAll(bytes, 2, RangeOf, IndexQuery.RangesMax + 1)));

    private static FieldRange RangeOf(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return new(fields.Bytes(1).ToArray(), fields.Bytes(2).IsEmpty ? null : fields.Bytes(2).ToArray());
    }

    private static ScannedRow RowOf(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var key = KeyOf(fields.Bytes(1)) ?? throw new CoreFormatException("a lookup's row has no key");
        return new(key, new Revision(fields.Number(2)), fields.Bytes(3));
    }

    private static Key? KeyOf(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty ? null
        : Key.TryOf(bytes, out var key) ? key
        : throw new CoreFormatException($"a lookup's place has an invalid length of {bytes.Length} bytes");
}
