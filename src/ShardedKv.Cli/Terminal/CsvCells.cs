using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace ShardedKv.Cli.Terminal;

/// <summary>Makes the cells of CSV in which a spreadsheet finds no formula.</summary>
/// <remarks>Text that could run as a formula goes into the base64 columns, as binary data does. The usual apostrophe
/// before it would be ambiguous: an import could not tell it from one that is part of the text.</remarks>
internal static partial class CsvCells
{
    private static readonly SearchValues<char> Quoted = SearchValues.Create(",;|\t\n\" ");

    /// <returns>One of the two cells is empty.</returns>
    public static (string Text, string Base64) Of(ReadOnlySpan<byte> bytes, bool mayBeNegative)
    {
        var text = Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
        if (text is null || !IsVisible(text)
            || (Formula().IsMatch(text) && !(mayBeNegative && Negative().IsMatch(text))))
        {
            return ("", Base64Cell(bytes));
        }

        return (text.AsSpan().ContainsAny(Quoted) ? $"\"{text.Replace("\"", "\"\"")}\"" : text, "");
    }

    private static bool IsVisible(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        || text.EnumerateRunes().All(character => character.Value is '\n' or '\t' || PrintableText.IsSeen(character));

    public static string Base64Cell(ReadOnlySpan<byte> bytes) =>
        Base64Url.EncodeToString(bytes) is var text && text.StartsWith('-') ? "'" + text : text;

    /// <summary>A spreadsheet that expects semicolons or tabs ignores our quotes, so a cell can also begin after one of
    /// those or after a line break. Some programs also take the full-width forms of the signs.</summary>
    [GeneratedRegex("""^\t|(^|[;\t\n])[\s"]*[-+=@\uFF0D\uFF0B\uFF1D\uFF20]""", RegexOptions.NonBacktracking)]
    private static partial Regex Formula();

    [GeneratedRegex(@"^-[0-9]+(\.[0-9]+)?\z")]
    private static partial Regex Negative();
}
