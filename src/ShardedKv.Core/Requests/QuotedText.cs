using System.Globalization;
using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Makes text from elsewhere safe to repeat in a message: one short line that cannot control a terminal.
/// </summary>
internal static class QuotedText
{
    /// <summary>The characters of a name or value that a message repeats.</summary>
    public const int InputCharactersMax = 80;

    /// <summary>The characters of a library's message or a server's answer that a message repeats.</summary>
    public const int QuotationCharactersMax = 300;

    /// <summary>The characters of a whole message.</summary>
    public const int MessageCharactersMax = 2_000;

    /// <summary>
    /// Replaces the middle of a longer text by an ellipsis, and writes invisible characters as \uXXXX.
    /// </summary>
    public static string Excerpt(string text, int charactersMax = InputCharactersMax)
    {
        if (text.Length <= charactersMax)
        {
            return Escape(text);
        }

        var half = charactersMax / 2;
        return $"{Escape(text[..half])}...{Escape(text[^half..])}";
    }

    /// <summary>Words as a sentence lists them: "a, b and c".</summary>
    public static string Listed(IEnumerable<string> words) => words.ToArray() is [_, _, ..] several
        ? $"{string.Join(", ", several[..^1])} and {several[^1]}"
        : string.Concat(words);

    private static string Escape(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return text;
        }

        // Half of a surrogate pair, which a cut may leave, is enumerated as the replacement character.
        var escaped = new StringBuilder(text.Length);
        foreach (var rune in text.EnumerateRunes())
        {
            if (IsVisible(rune))
            {
                escaped.Append(rune);
                continue;
            }

            foreach (var unit in rune.ToString())
            {
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)unit:x4}");
            }
        }

        return escaped.ToString();
    }

    private static bool IsVisible(Rune rune) => Rune.GetUnicodeCategory(rune) is not
        (UnicodeCategory.Control or UnicodeCategory.Format
        or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
