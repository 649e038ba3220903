using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>A part of a local index, as the range of a <see cref="Scan"/>.</summary>
/// <remarks>
/// <para>A lookup is a scan of keys that are not stored. Each consists of the collection's name, the revision of its
/// definition, the index's number and an <see cref="IndexPlace"/>. So lookups need no request of their own between
/// nodes, over HTTP or in the test double. Each row of the reply has the whole stored value and its revision. If a
/// value alone has more bytes than the reply may, its row comes without it.</para>
/// <para>The reply begins with the values that the index does not cover, under their keys in the index of
/// <see cref="Coverage"/>. The scan is rejected with <see cref="RejectReason.CollectionChanged"/> if those are too
/// many, if a count meets one, or if the definition has another revision.</para>
/// </remarks>
internal sealed record LookupRange(CollectionKeys Keys, Revision Definition, int Index)
{
    /// <summary>What all keys of the collection's lookups begin with. The index's number follows.</summary>
    public Key Start { get; } = StartOf(Keys, Definition);

    public static bool IsOne(KeyRange range) =>
        range.From is { } from && CollectionKeys.IsLookup(from.Span, out _, out _);

    /// <summary>The most bytes in the replies of all groups together. A node runs as many lookups at once as fit its
    /// memory for such replies, so a short page must ask for little.</summary>
    public static int BytesMaxOf(int limit) => Math.Clamp(limit * 8 * 1024, 128 * 1024, Scan.BytesMax);

    /// <summary>Whether the key of a value's local entry is short enough to stand in a lookup.</summary>
    public static bool CanName(ReadOnlySpan<byte> valueKey, Key entry) =>
        valueKey.Length + sizeof(long) + entry.Span.Length + IndexPlace.ExtraBytes < Key.BytesMax;

    /// <returns>Null if this is no lookup, or a malformed one.</returns>
    public static LookupRange? Of(Scan scan)
    {
        if (scan is not { Range: { From: { } from, To: { } to }, View: ScanView.Keys }
            || !CollectionKeys.IsLookup(from.Span, out var name, out var rest)
            || rest.Length < sizeof(long) + sizeof(int))
        {
            return null;
        }

        var index = Key.Of(from.Memory[..^(rest.Length - sizeof(long) - sizeof(int))]);
        return to.Span.StartsWith(from.Span[..^(rest.Length - sizeof(long))]) && to <= KeyRange.Prefix(index).To
            && scan.After?.Span.StartsWith(index.Span) != false
            ? new(
                new(Key.Of(name.ToArray())),
                new(BinaryPrimitives.ReadInt64BigEndian(rest)),
                BinaryPrimitives.ReadInt32BigEndian(rest[sizeof(long)..]))
            : null;
    }

    /// <param name="to">Null is the end of the index.</param>
    public KeyRange Between(ReadOnlySpan<byte> from, byte[]? to) =>
        new(KeyOf(from), to is null ? KeyRange.Prefix(KeyOf([])).To : KeyOf(to));

    public Key KeyOf(ReadOnlySpan<byte> place) =>
        Key.Of((byte[])[.. Start.Span, .. IndexPlace.StartOfIndex(Index), .. place]);

    /// <summary>Whether a row of the reply is an entry of the index, and not a value that it does not cover.</summary>
    public bool IsEntry(Key key) => BinaryPrimitives.ReadInt32BigEndian(key.Span[Start.Span.Length..]) == Index;

    public Key PlaceOf(Key key) => Key.Of(key.Memory[(Start.Span.Length + sizeof(int))..]);

    private static Key StartOf(CollectionKeys keys, Revision definition)
    {
        Span<byte> revision = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(revision, definition.Value);
        return keys.Lookup(revision);
    }
}
