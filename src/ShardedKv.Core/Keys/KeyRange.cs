namespace ShardedKv.Core.Keys;

/// <summary>Keys from <paramref name="From"/> on and before <paramref name="To"/>, in the order of their bytes.</summary>
/// <param name="From">Null: from the first key there is.</param>
/// <param name="To">Itself outside. Null: to the last key there is.</param>
public readonly record struct KeyRange(Key? From, Key? To)
{
    public static KeyRange All => default;

    /// <summary>All keys that begin so, <paramref name="prefix"/> itself included.</summary>
    public static KeyRange Prefix(Key prefix)
    {
        // What follows them all is the prefix with its last byte one higher; 0xFF has none above it.
        var length = prefix.Span.TrimEnd((byte)0xFF).Length;
        if (length == 0)
        {
            return new KeyRange(prefix, null);
        }

        var end = prefix.Span[..length].ToArray();
        end[^1]++;
        return new KeyRange(prefix, Key.Of(end));
    }

    /// <summary>One key.</summary>
    public static KeyRange Only(Key key) =>
        key.Memory.Length < Key.BytesMax ? new KeyRange(key, Key.Of((byte[])[.. key.Span, 0])) : Prefix(key);

    /// <summary>All keys that begin with the text's UTF-8 bytes; with none, all keys.</summary>
    /// <exception cref="KeyBoundsException">Longer than a key.</exception>
    public static KeyRange Prefix(string prefix) => prefix.Length == 0 ? All : Prefix(Key.FromText(prefix));

    /// <summary>What is in both; nothing, where <see cref="To"/> does not lie behind <see cref="From"/>.</summary>
    public KeyRange Intersect(KeyRange other) => new(
        From is not { } from || other.From > from ? other.From ?? From : From,
        To is not { } to || other.To < to ? other.To ?? To : To);

    public bool Contains(Key key) => (From is not { } from || key >= from) && (To is not { } to || key < to);
}
