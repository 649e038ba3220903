using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <summary>Writes and reads the text that says where a page has ended. Applications keep such texts, so later versions
/// must read them.</summary>
/// <remarks>It holds the place in the index, and a checksum that tells a text of another query, or a damaged one. The
/// checksum leaves out the bounds of ranges, because a query such as "the last seven days" has others for each page.
/// The place must lie within them instead.</remarks>
/// <param name="Query">Null for pages in the order of IDs.</param>
internal readonly record struct PageCursor(string Collection, FieldQuery? Query)
{
    /// <summary>An encoded field, an ID and the checksum.</summary>
    private const int BytesMax = (2 * FieldEncoding.BytesMax) + IndexPlace.ExtraBytes + sizeof(uint);

    private string Listing => Query is null ? "" : $"this query of the index '{Query.Order.Index.Name}' of ";

    /// <param name="isOfScan">The cluster is below <see cref="Requests.FeatureLevels.Lookups"/>, so the cursor may go
    /// to a release that knows only a checksum of the index's name.</param>
    public string TextOf(ReadOnlySpan<byte> place, bool isOfScan = false)
    {
        var checksum = new byte[sizeof(uint)];
        var name = Encoding.UTF8.GetBytes($"{Query?.Order.Index.Name}/{Collection}/");
        var identity = Query is null || (isOfScan && Query.Conditions is [_]) ? [] : IdentityOf(Query);
        BinaryPrimitives.WriteUInt32BigEndian(checksum, RoutingKey.Of([.. name, .. identity, .. place]).Value);
        return Base64Url.EncodeToString([.. place, .. checksum]);
    }

    /// <returns>Null for the first page.</returns>
    /// <exception cref="ArgumentException">The text is not a cursor of this listing.</exception>
    public Key? PlaceIn(string? after) =>
        string.IsNullOrEmpty(after) ? null
        : Base64Url.IsValid(after, out var bytes) && bytes is > sizeof(uint) and <= BytesMax
            && Base64Url.DecodeFromChars(after)[..^sizeof(uint)] is var place
            && (TextOf(place) == after || TextOf(place, isOfScan: true) == after) && IsInOrder(place) ? Key.Of(place)
        : throw new ArgumentException(
            $"This is not the Next of a page of {Listing}'{Collection}'. Pass that text unchanged and with the same "
            + "query, or null for the first page.",
            nameof(after));

    /// <summary>The order in which the further conditions were added does not count.</summary>
    private static byte[] IdentityOf(FieldQuery query) => Encoding.UTF8.GetBytes(
        $"{query.IsDescending} {Of(query.Order)} "
        + string.Join(' ', query.Conditions.Skip(1).Select(Of).Order(StringComparer.Ordinal)));

    private static string Of(FieldCondition condition) => condition.Index.Name + string.Concat(
        from range in condition.NamesFields ? condition.Fields.All : []
        select $",{Convert.ToBase64String(range.From)}");

    private bool IsInOrder(byte[] place) => Query?.Order.Fields.Hull is not { } hull
        || (IndexPlace.IsValid(place) && FieldRanges.Of(hull.From, hull.To).Contains(place));
}
