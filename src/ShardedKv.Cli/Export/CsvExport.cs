using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Export;

/// <summary>Writes CSV in which a spreadsheet finds no formula.</summary>
/// <remarks>Text that could run as a formula goes into the base64 columns, as binary data does. The usual apostrophe
/// before it would be ambiguous: an import could not tell it from one that is part of the text.</remarks>
internal sealed partial class CsvExport : IExportFormat
{
    private static readonly SearchValues<char> Quoted = SearchValues.Create(",;|\t\n\" ");

    public static string[] Columns { get; } =
        ["key", "value", "expiresAfterMs", "key64", "value64", "offset", "largeBytes"];

    public string Name => "csv";

    /// <summary>Without the byte order mark, Excel does not read UTF-8.</summary>
    public ReadOnlySpan<byte> Beginning => Encoding.UTF8.GetBytes($"\uFEFF{string.Join(',', Columns)}\n");

    public ReadOnlySpan<byte> End => [];

    public void Write(ArrayBufferWriter<byte> text, ScannedRow row, bool isFirst) =>
        Write(text, row, CellsOf(row.Value.Span, mayBeNegative: true), ",");

    public void WritePart(ArrayBufferWriter<byte> text, ScannedRow part, long offset, long whole, bool isFirst) =>
        Write(text, part, ("", Base64Cell(part.Value.Span)), $"{offset},{whole}");

    private static void Write(
        ArrayBufferWriter<byte> text, ScannedRow row, (string Text, string Base64) value, string part)
    {
        // Where a comma is no separator, a key begins a cell that has the whole line.
        var key = CellsOf(row.Key.Span, mayBeNegative: false);
        var expiry = ContractJson.MillisecondsOf(row.ExpiresIn);
        Encoding.UTF8.GetBytes($"{key.Text},{value.Text},{expiry},{key.Base64},{value.Base64},{part}\n", text);
    }

    /// <returns>One of the two cells is empty.</returns>
    private static (string Text, string Base64) CellsOf(ReadOnlySpan<byte> bytes, bool mayBeNegative)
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

    private static string Base64Cell(ReadOnlySpan<byte> bytes) =>
        Base64Url.EncodeToString(bytes) is var text && text.StartsWith('-') ? "'" + text : text;

    /// <summary>A spreadsheet that expects semicolons or tabs ignores our quotes, so a cell can also begin after one of
    /// those or after a line break. Some programs also take the full-width forms of the signs.</summary>
    [GeneratedRegex("""^\t|(^|[;\t\n])[\s"]*[-+=@\uFF0D\uFF0B\uFF1D\uFF20]""", RegexOptions.NonBacktracking)]
    private static partial Regex Formula();

    [GeneratedRegex(@"^-[0-9]+(\.[0-9]+)?\z")]
    private static partial Regex Negative();
}
