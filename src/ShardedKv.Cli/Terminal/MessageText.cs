using System.Globalization;
using System.Text;

namespace ShardedKv.Cli.Terminal;

/// <summary>Makes text that may quote input safe to show in a terminal or a log.</summary>
/// <remarks>Unlike <see cref="PrintableText"/>, it leaves backslashes alone: nobody parses a message, and messages
/// contain paths and examples of JSON.</remarks>
internal static class MessageText
{
    /// <summary>The longest word that stays whole. An idempotency key, which users copy from a message, fits.</summary>
    public const int WordLengthMax = 300;

    /// <summary>The longest message that stays whole.</summary>
    public const int LineLengthMax = 2000;

    /// <summary>One line of limited length. Both ends are kept, because the remedy usually comes last.</summary>
    public static string Line(string message)
    {
        var words = Escape(message, keepLayout: false).Split(' ').Select(word => Shorten(word, WordLengthMax));
        return Shorten(string.Join(' ', words), LineLengthMax);
    }

    /// <summary>One line of any length, for a table.</summary>
    public static string Cell(string text) => Escape(text, keepLayout: false);

    /// <summary>A report of any length, with its lines and tabs. JSON stays valid.</summary>
    public static string Report(string text) => Escape(text, keepLayout: true);

    private static string Escape(string text, bool keepLayout)
    {
        var escaped = new StringBuilder(text.Length);
        foreach (var character in text.EnumerateRunes())
        {
            var isLayout = character.Value is '\n' or '\t' || (character.Value is '\r' && OperatingSystem.IsWindows());
            escaped.Append(PrintableText.IsSeen(character) || (keepLayout && isLayout)
                ? character.ToString()
                : EscapeOf(character));
        }

        return escaped.ToString();
    }

    private static string EscapeOf(Rune character) => character.Value switch
    {
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        < ' ' => string.Create(CultureInfo.InvariantCulture, $"\\x{character.Value:x2}"),
        _ => string.Concat(
            character.ToString().Select(unit => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)unit:x4}"))),
    };

    private static string Shorten(string text, int lengthMax)
    {
        if (text.Length <= lengthMax)
        {
            return text;
        }

        var head = text[..CharacterStart(text, lengthMax / 4)];
        var tail = text[CharacterStart(text, text.Length - (lengthMax / 8))..];
        return $"{head}[...]{tail}";
    }

    private static int CharacterStart(string text, int index) => char.IsLowSurrogate(text[index]) ? index - 1 : index;
}
