using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Collections;

/// <summary>The values of a collection that a lookup, a listing or a count has depended on, whether they existed or
/// not.</summary>
/// <param name="Conditions">A value belongs to them if it meets all of these.</param>
/// <param name="IsCount">Only their number was read.</param>
internal sealed record RangeRead(ImmutableArray<IndexCondition> Conditions, bool IsCount)
{
    /// <summary>No index has this number. The fields of its conditions are IDs.</summary>
    private const int Ids = ~Coverage.Index;

    public static RangeRead OfIds(FieldRanges ids, bool isCount) => new([new([new(Ids, ids)])], isCount);

    /// <summary>Whether the change of one value would give the read another result.</summary>
    /// <param name="before">Null if there was no value. Its payload is not needed.</param>
    /// <param name="after">Null if the value is deleted.</param>
    public bool IsChangedBy(ReadOnlySpan<byte> id, StoredValue? before, StoredValue? after) =>
        (Has(id, before), Has(id, after)) is not ((false, false)) and var both && !(IsCount && both is (true, true));

    /// <returns>Null if that is unknown, because an index does not cover the value.</returns>
    private bool? Has(ReadOnlySpan<byte> id, StoredValue? value)
    {
        bool? has = value is not null;
        foreach (var condition in value is null ? [] : Conditions)
        {
            if (condition.Parts is [{ Index: Ids, Fields: var ids }])
            {
                return ids.Contains(id);
            }

            if (!condition.Parts.All(part => value!.Covers(part.Index)))
            {
                has = null;
            }
            else if (condition.PlacesOf(value!.LocalEntries, id) is [])
            {
                return false;
            }
        }

        return has;
    }
}

/// <summary>What a transaction has read of one collection, apart from single values. It commits only if none of that
/// has changed. The format is CollectionReadsMessage of log.proto.</summary>
/// <param name="Since">The revisions that the collection's shards had before the first of the reads.</param>
internal sealed record CollectionReads(CollectionKeys Keys, SessionToken Since, ImmutableArray<RangeRead> Ranges)
{
    public const int RangesMax = 1_000;

    /// <summary>Only the first call encodes it.</summary>
    public byte[] Encoded => field ??= new WireBuilder()
        .Bytes(1, Keys.Name.Span).Bytes(2, Since.Encode())
        .Each(3, Ranges, static (message, range) =>
            message.Each(1, range.Conditions, LookupCodec.Write).Number(2, range.IsCount ? 1 : 0))
        .Written.ToArray();

    /// <exception cref="CoreFormatException">The bytes are malformed.</exception>
    public static CollectionReads Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return CollectionKeys.IsName(fields.Bytes(1).Span)
            ? new(
                new(Key.Of(fields.Bytes(1))), SessionToken.Decode(fields.Bytes(2)),
                [.. WireReader.ReadAll(bytes, 3, RangeOf, RangesMax)])
            : throw new CoreFormatException("a transaction's reads name no collection");

        static RangeRead RangeOf(ReadOnlyMemory<byte> range) => new(
            [.. WireReader.ReadAll(range, 1, LookupCodec.ConditionOf, IndexQuery.ConditionsMax)],
            new WireFields(range).Flag(2));
    }

    public bool Equals(CollectionReads? other) => other is not null && Encoded.AsSpan().SequenceEqual(other.Encoded);

    public override int GetHashCode() => Encoded.Length;
}
