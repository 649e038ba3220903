using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <summary>Writes and reads the text that says where a page has ended. Applications keep such texts, so later versions
/// must read them.</summary>
/// <remarks>It holds the place in the index, and a checksum that tells a text of another listing, or a damaged one.
/// </remarks>
/// <param name="Index">Null for pages in the order of IDs.</param>
internal readonly record struct PageCursor(string Collection, string? Index)
{
    /// <summary>An encoded field, an ID and the checksum.</summary>
    private const int BytesMax = (2 * FieldEncoding.BytesMax) + IndexPlace.ExtraBytes + sizeof(uint);

    public string TextOf(ReadOnlySpan<byte> place)
    {
        var checksum = new byte[sizeof(uint)];
        var hash = RoutingKey.Of([.. Encoding.UTF8.GetBytes($"{Index}/{Collection}/"), .. place]);
        BinaryPrimitives.WriteUInt32BigEndian(checksum, hash.Value);
        return Base64Url.EncodeToString([.. place, .. checksum]);
    }

    /// <returns>Null for the first page.</returns>
    /// <exception cref="ArgumentException">The text is not a cursor of this listing.</exception>
    public byte[]? PlaceIn(string? after) =>
        string.IsNullOrEmpty(after) ? null
        : Base64Url.IsValid(after, out var bytes) && bytes is > sizeof(uint) and <= BytesMax
            && Base64Url.DecodeFromChars(after)[..^sizeof(uint)] is var place && TextOf(place) == after
            && (Index is null || IndexPlace.IsValid(place)) ? place
        : throw new ArgumentException(
            $"This is not the Next of a page of {(Index is null ? "" : $"the index '{Index}' of ")}'{Collection}'. "
            + "Pass that text unchanged, or null for the first page.",
            nameof(after));
}
