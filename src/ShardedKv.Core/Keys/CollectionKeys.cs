using System.Text;

namespace ShardedKv.Core.Keys;

/// <summary>The keys of one typed collection. They are part of the stored format, and are protected as
/// <see cref="PersistenceKeys"/> are. No journal's name begins with a dot.</summary>
/// <param name="name">With the prefix of the view in front.</param>
internal sealed class CollectionKeys(Key name)
{
    /// <summary>The copies are in many shards, so that a definition outlasts the loss of some. All change together.
    /// </summary>
    public const int DefinitionCopies = 32;

    /// <summary>UTF-8 has no such byte.</summary>
    public const byte NameEnd = 0xFF;

    private const byte ValueKind = (byte)'a';
    private const byte EntryKind = (byte)'i';
    private const byte LookupKind = (byte)'x';

    private static readonly byte[] Contents = Space(".c"u8);
    private static readonly byte[] Definitions = Space(".d"u8);
    private static readonly byte[] Notes = Space(".n"u8);

    public static KeyRange AllDefinitions { get; } = KeyRange.Prefix(Key.Of(Definitions));

    public static KeyRange AllNotes { get; } = KeyRange.Prefix(Key.Of(Notes));

    public Key Name => name;

    public KeyRange Values => KeyRange.Prefix(Value([]));

    /// <summary>The values and the entries of global indexes.</summary>
    public KeyRange AllContents => KeyRange.Prefix(Key.Of((byte[])[.. Contents, .. name.Span, NameEnd]));

    /// <summary>What the keys of a kind begin with.</summary>
    public static byte[] Space(ReadOnlySpan<byte> kind) => [.. ReservedKeys.Prefix, PersistenceKeys.Stored, .. kind];

    /// <summary>The values and index entries of all collections whose names begin with a prefix. Values come first, so
    /// a build cannot add entries behind a deletion of this range.</summary>
    public static KeyRange ContentsUnder(string prefix) =>
        KeyRange.Prefix(Key.Of((byte[])[.. Contents, .. Encoding.UTF8.GetBytes(prefix)]));

    /// <summary>The definitions of all collections whose names begin with a prefix.</summary>
    public static KeyRange DefinitionsUnder(ReadOnlySpan<byte> prefix) =>
        KeyRange.Prefix(Key.Of((byte[])[.. Definitions, .. prefix]));

    /// <summary>The same value or index entry in the collection whose name lacks a beginning. Other keys stay as they
    /// are.</summary>
    public static Key WithoutNameStart(Key key, ReadOnlySpan<byte> start) =>
        key.Span.StartsWith(Contents) && key.Span[Contents.Length..].StartsWith(start)
            ? Key.Of((byte[])[.. Contents, .. key.Span[(Contents.Length + start.Length)..]])
            : key;

    /// <returns>The name of the collection whose value or index entry this is; null for other keys.</returns>
    public static string? NameInContent(Key key) => NameAfter(Contents, key);

    /// <returns>The name of the collection whose definition this is; null for other keys.</returns>
    public static string? NameInDefinition(Key key) => NameAfter(Definitions, key);

    /// <returns>The name of the collection whose note this is; null for other keys.</returns>
    public static string? NameInNote(Key key) => NameAfter(Notes, key);

    /// <summary>Whether the bytes can name a collection, with room for an ID in its keys.</summary>
    public static bool IsName(ReadOnlySpan<byte> name) =>
        !name.IsEmpty && Contents.Length + name.Length + 2 < Key.BytesMax && !name.Contains(NameEnd);

    /// <returns>False if this is not the key of a collection's value.</returns>
    public static bool IsValue(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> id) =>
        IsContent(key, ValueKind, out name, out id) && !id.IsEmpty && !id.Contains(NameEnd);

    /// <summary>Whether this is the key of an <see cref="Entry"/>.</summary>
    public static bool IsEntry(ReadOnlySpan<byte> key) => IsContent(key, EntryKind, out _, out _);

    /// <returns>False if this is not a key that <see cref="Lookup"/> has made.</returns>
    public static bool IsLookup(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> rest) =>
        IsContent(key, LookupKind, out name, out rest);

    public Key Definition(int copy) => Key.Of((byte[])[.. Definitions, .. name.Span, NameEnd, (byte)copy]);

    /// <summary>The notes of this collection.</summary>
    public KeyRange OwnNotes => KeyRange.Prefix(Key.Of((byte[])[.. Notes, .. name.Span, NameEnd]));

    /// <summary>The prefix of the rows in which a repair asks the application for a value's fields.</summary>
    public Key FieldRequests =>
        Key.Of((byte[])[.. ReservedKeys.Prefix, PersistenceKeys.Watchable, .. ".q{fields}"u8, .. name.Span, NameEnd]);

    /// <param name="index">Empty for a kind of which the collection has one note.</param>
    public Key Note(char kind, string index = "") =>
        Key.Of((byte[])[.. Notes, .. name.Span, NameEnd, .. Encoding.UTF8.GetBytes(index), (byte)kind]);

    public Key Value(ReadOnlySpan<byte> id) => Content(ValueKind, id);

    /// <summary>An entry of a global index. It holds the ID of a value.</summary>
    /// <param name="entry">The index's number, the encoded field and, unless the index is unique, the ID.</param>
    public Key Entry(ReadOnlySpan<byte> entry) => Content(EntryKind, entry);

    /// <summary>No such key is stored; see <see cref="Collections.LookupRange"/>.</summary>
    public Key Lookup(ReadOnlySpan<byte> rest) => Content(LookupKind, rest);

    private static bool IsContent(
        ReadOnlySpan<byte> key, byte kind, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> rest)
    {
        var length = key.StartsWith(Contents) ? key[Contents.Length..].IndexOf(NameEnd) : 0;
        var kindAt = Contents.Length + length + 1;
        var isContent = length > 0 && kindAt < key.Length && key[kindAt] == kind;
        name = isContent ? key.Slice(Contents.Length, length) : default;
        rest = isContent ? key[(kindAt + 1)..] : default;
        return isContent;
    }

    private static string? NameAfter(byte[] start, Key key) =>
        key.Span.StartsWith(start) && key.Span[start.Length..].IndexOf(NameEnd) is > 0 and var length
            ? Encoding.UTF8.GetString(key.Span.Slice(start.Length, length))
            : null;

    private Key Content(byte kind, ReadOnlySpan<byte> rest) =>
        Key.Of((byte[])[.. Contents, .. name.Span, NameEnd, kind, .. rest]);
}
