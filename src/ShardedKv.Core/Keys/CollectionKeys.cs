using System.Text;

namespace ShardedKv.Core.Keys;

/// <summary>The keys of one typed collection. They are part of the stored format, and are protected as
/// <see cref="PersistenceKeys"/> are. No journal's name begins with a dot.</summary>
/// <param name="name">With the prefix of the view in front.</param>
internal sealed class CollectionKeys(Key name)
{
    /// <summary>Every write compares the definition, and so locks its key. With only one copy, all writes to a
    /// collection would take turns.</summary>
    public const int DefinitionCopies = 32;

    private const byte NameEnd = 0xFF;

    private static readonly byte[] Contents = [.. ReservedKeys.Prefix, PersistenceKeys.Stored, .. ".c"u8];
    private static readonly byte[] Definitions = [.. ReservedKeys.Prefix, PersistenceKeys.Stored, .. ".d"u8];

    /// <summary>The values and index entries of all collections whose names begin with a prefix. Values come first, so
    /// a build cannot add entries behind a deletion of this range.</summary>
    public static KeyRange ContentsUnder(string prefix) =>
        KeyRange.Prefix(Key.Of((byte[])[.. Contents, .. Encoding.UTF8.GetBytes(prefix)]));

    /// <returns>The name of the collection whose value or index entry this is; null for other keys.</returns>
    public static string? NameInContent(Key key) => NameAfter(Contents, key);

    /// <returns>The name of the collection whose definition this is; null for other keys.</returns>
    public static string? NameInDefinition(Key key) => NameAfter(Definitions, key);

    public Key Definition(int copy) => Key.Of((byte[])[.. Definitions, .. name.Span, NameEnd, (byte)copy]);

    public Key Value(ReadOnlySpan<byte> id) => Content('a', id);

    /// <summary>Holds the ID of a value.</summary>
    /// <param name="entry">The index's number, the encoded field and, unless the index is unique, the ID.</param>
    public Key Entry(ReadOnlySpan<byte> entry) => Content('i', entry);

    private static string? NameAfter(byte[] start, Key key) =>
        key.Span.StartsWith(start) && key.Span[start.Length..].IndexOf(NameEnd) is > 0 and var length
            ? Encoding.UTF8.GetString(key.Span.Slice(start.Length, length))
            : null;

    private Key Content(char kind, ReadOnlySpan<byte> rest) =>
        Key.Of((byte[])[.. Contents, .. name.Span, NameEnd, (byte)kind, .. rest]);
}
