namespace ShardedKv.Core.Keys;

/// <summary>A half-open range of keys in byte order, for a scan or a watch.</summary>
/// <param name="From">The inclusive lower bound, or null for none.</param>
/// <param name="To">The exclusive upper bound, or null for none.</param>
public readonly record struct KeyRange(Key? From, Key? To)
{
    /// <summary>The range of all keys.</summary>
    public static KeyRange All => default;

    internal bool IsEmpty => From >= To;

    /// <summary>
    /// Returns the range of all keys that start with <paramref name="prefix"/>, including the prefix itself.
    /// </summary>
    public static KeyRange Prefix(Key prefix) => new(prefix, EndOf(prefix.Span) is { } end ? Key.Of(end) : null);

    /// <summary>Returns the least bytes that follow all that begin with a prefix; null if there are none.</summary>
    internal static byte[]? EndOf(ReadOnlySpan<byte> prefix) =>
        prefix.TrimEnd((byte)0xFF) is [.. var start, var last] ? [.. start, (byte)(last + 1)] : null;

    /// <summary>Returns the range that contains only <paramref name="key"/>.</summary>
    public static KeyRange Only(Key key) =>
        key.Memory.Length < Key.BytesMax ? new KeyRange(key, Key.Of((byte[])[.. key.Span, 0])) : Prefix(key);

    /// <summary>
    /// Returns the range of all keys that start with the UTF-8 encoding of <paramref name="prefix"/>. An empty prefix
    /// gives <see cref="All"/>.
    /// </summary>
    /// <exception cref="KeyBoundsException">The prefix is longer than <see cref="Key.BytesMax"/> bytes.</exception>
    public static KeyRange Prefix(string prefix) => prefix.Length == 0 ? All : Prefix(Key.FromText(prefix));

    /// <summary>
    /// Returns the range of the keys that are in both ranges. If they do not overlap, the result contains no key,
    /// because its <see cref="To"/> is not after its <see cref="From"/>.
    /// </summary>
    public KeyRange Intersect(KeyRange other) => new(
        From is not { } from || other.From > from ? other.From ?? From : From,
        To is not { } to || other.To < to ? other.To ?? To : To);

    public bool Contains(Key key) => (From is not { } from || key >= from) && (To is not { } to || key < to);
}
