using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Cli.Terminal;
using ShardedKv.Node.Data;

namespace ShardedKv.Cli.Import;

/// <summary>How a CSV file is laid out, as its first lines show.</summary>
/// <param name="LinesBefore">How many lines come before the first row, with the header.</param>
/// <param name="Names">Of the columns.</param>
/// <param name="IsPadded">The header has spaces around its names, so those around cells are no data.</param>
internal sealed partial record CsvLayout(char Separator, int LinesBefore, string[] Names, bool IsPadded)
{
    /// <summary>How far down a header is looked for, below titles and comments.</summary>
    private const int HeaderLineMax = 20;

    private const string Separators = ",;\t|";

    /// <param name="columns">Null: the file has a header.</param>
    /// <exception cref="UsageException">There is no header, or the separator cannot be told.</exception>
    public static CsvLayout Of(byte[] head, string[]? columns, CsvQuoting quoting, ImportNotes notes)
    {
        var lines = LineEnd().Split(Encoding.UTF8.GetString(head), HeaderLineMax + 1).Take(HeaderLineMax).ToArray();
        if (ExportFile.IsListing(lines[0]))
        {
            throw new UsageException(ExportFile.Listing);
        }

        var declared = SeparatorLine().Match(lines[0]);
        var (separators, first) = declared.Success ? (declared.Groups[1].Value, 1) : (Separators, 0);
        if (columns is not null)
        {
            var row = lines.Skip(first).FirstOrDefault(line => line.Trim().Length > 0) ?? "";
            row = quoting == CsvQuoting.None ? row.Replace('"', '\'') : row;
            return new CsvLayout(SeparatorOf(row, separators, columns.Length), first, columns, IsPadded: false);
        }

        for (var line = first; line < lines.Length; line++)
        {
            var layouts = separators.Select(separator => Header(lines[line], line, separator));
            if (layouts.FirstOrDefault(layout => HasKeyAndValue(layout.Names)) is { } found)
            {
                if (lines[first..line].Any(above => above.Trim([.. Separators, ' ']).Length > 0))
                {
                    notes.Warn($"Line {line + 1} is the header. The lines above it are not imported.");
                }

                return found;
            }
        }

        throw new UsageException(
            "The input is not JSON, and has no CSV header with the columns key and value. It begins with "
            + $"{InputRecord.Quote(Encoding.UTF8.GetBytes(lines[0]))}. Add or rename the header, "
            + "or use --columns key,value for a file without one.");
    }

    public static bool HasKeyAndValue(IEnumerable<string> names) =>
        names.Select(InputRecord.FieldNamed).ToArray() is var fields
        && fields.Any(field => field is Field.Key or Field.Key64)
        && fields.Any(field => field is Field.Value or Field.Value64);

    private static CsvLayout Header(string text, int line, char separator)
    {
        var cells = new List<string>();
        var (start, isQuoted) = (0, false);
        for (var at = 0; at <= text.Length; at++)
        {
            isQuoted ^= at < text.Length && text[at] == '"';
            if (at == text.Length || (text[at] == separator && !isQuoted))
            {
                cells.Add(text[start..at]);
                start = at + 1;
            }
        }

        // A space at the end of the line alone is a slip, and says nothing about the rows.
        var isPadded = cells.Skip(1).Any(cell => cell.StartsWith(' ')) || cells[0].EndsWith(' ');
        return new CsvLayout(separator, line + 1, [.. cells.Select(cell => cell.Trim().Trim('"'))], isPadded);
    }

    private static char SeparatorOf(string row, string separators, int columns) =>
        separators.Length == 1 || row.Length == 0 ? separators[0]
        : separators.Where(one => Header(row, 0, one).Names.Length == columns).ToArray() is [var only] ? only
        : throw new UsageException(
            $"The first row does not show which separator divides it into {columns} columns. "
            + "Check --columns and --quoting, or put a line such as sep=; at the top of the file.");

    [GeneratedRegex("\r\n|\r|\n")]
    private static partial Regex LineEnd();

    [GeneratedRegex("""^"?sep=([\t -!#-~])"?[,;\t| ]*$""", RegexOptions.IgnoreCase)]
    private static partial Regex SeparatorLine();
}
