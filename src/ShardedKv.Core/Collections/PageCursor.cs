using System.Buffers.Text;

namespace ShardedKv.Core.Collections;

/// <summary>The text that says where a page has ended: the index's name, a dot, and the place in that index. Pages in
/// the order of IDs have an empty name. Applications keep such texts, so later versions must read them.</summary>
internal static class PageCursor
{
    /// <summary>An encoded field and an ID.</summary>
    private const int PlaceBytesMax = 2 * FieldEncoding.BytesMax;

    public static string Of(string index, ReadOnlySpan<byte> place) => $"{index}.{Base64Url.EncodeToString(place)}";

    /// <returns>Null for the first page.</returns>
    /// <exception cref="ArgumentException">The text is not a cursor of this index.</exception>
    public static byte[]? PlaceIn(string index, string? after)
    {
        if (string.IsNullOrEmpty(after))
        {
            return null;
        }

        var dot = after.LastIndexOf('.');
        var place = after.AsSpan(dot + 1);
        return dot >= 0 && after[..dot] == index && Base64Url.IsValid(place, out var bytes)
            && bytes is > 0 and <= PlaceBytesMax
            ? Base64Url.DecodeFromChars(place)
            : throw new ArgumentException(
                $"This is not the Next of a page {(index == "" ? "of a whole collection" : $"of the index '{index}'")}."
                + " Pass that text unchanged, or null for the first page.",
                nameof(after));
    }
}
