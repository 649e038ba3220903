using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Converts between strings and keys.</summary>
internal static class TextKeys
{
    private const int NameLengthMax = 100;

    /// <summary>It throws for half of a surrogate pair. Replacing it would give two strings the same key.</summary>
    public static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static Key Of(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return Key.Of(Strict.GetBytes(key));
    }

    public static KeyRange RangeOf(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return prefix.Length == 0 ? KeyRange.All : KeyRange.Prefix(Of(prefix));
    }

    /// <summary>Checks the name of an index, a projection or a queue of reminders.</summary>
    public static string CheckedName(string name, string what) =>
        name is { Length: > 0 and <= NameLengthMax }
            && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_')
            ? name
            : throw new ArgumentException(
                $"The name of {what} must have 1 to {NameLengthMax} ASCII letters, digits, dots, hyphens or "
                + "underscores.",
                nameof(name));

    /// <summary>The key as a message shows it.</summary>
    public static string Excerpt(Key key) => QuotedText.Excerpt(TextOf(key));

    /// <summary>Bytes that are not UTF-8 become U+FFFD, so that one binary key does not end a whole listing.</summary>
    public static string TextOf(Key key) => Encoding.UTF8.GetString(key.Span);
}
