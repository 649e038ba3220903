using System.Globalization;
using System.Text;
using CsvHelper;
using CsvHelper.Configuration;
using ShardedKv.Cli.Terminal;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Cli.Import;

/// <summary>Reads the rows of a CSV file.</summary>
/// <remarks>The parser gets each byte as one character, which saves decoding the cells and encoding them again.
/// </remarks>
internal static class CsvRecords
{
    /// <param name="head">The beginning of the text.</param>
    /// <param name="columns">Null: the file has a header.</param>
    /// <exception cref="UsageException">The text is not such a file.</exception>
    public static IEnumerable<InputRecord> Read(
        Stream text, byte[] head, string[]? columns, CsvQuoting quoting, ImportNotes notes)
    {
        if (head.Length < InputText.HeadBytes && head.AsSpan().Trim(" \t\r\n"u8).IsEmpty)
        {
            yield break;
        }

        var layout = CsvLayout.Of(head, columns, quoting, notes);
        var fields = FieldsOf(layout, notes);
        var hidden = quoting == CsvQuoting.Unknown ? new HiddenRows(layout, fields, notes) : null;
        using var reader = new RowReader(text);
        for (var line = 0; line < layout.LinesBefore; line++)
        {
            reader.ReadLine();
        }

        var hasStrayQuote = false;
        using var parser = new CsvParser(reader, new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = layout.Separator.ToString(),
            Mode = quoting == CsvQuoting.None ? CsvMode.NoEscape : CsvMode.RFC4180,
            IgnoreBlankLines = false,
            TrimOptions = layout.IsPadded ? TrimOptions.Trim : TrimOptions.None,
            WhiteSpaceChars = layout.Separator == ' ' ? [] : [' '],

            // A quote within a cell that is not quoted, as in 5" disk, can only be meant as it stands.
            BadDataFound = bad =>
                hasStrayQuote |= (layout.IsPadded ? bad.Field.TrimStart(' ') : bad.Field).StartsWith('"'),
        });
        reader.Advance(layout.LinesBefore);
        while (parser.Read())
        {
            var (record, cells, raw) = (new InputRecord(reader.Line), parser.Record!, parser.RawRecord);
            reader.Advance(LineEnds(raw));

            // Spaces in quotes are data.
            if (cells.All(cell => cell.Length == 0) || !raw.AsSpan().ContainsAnyExcept(layout.Separator + " \r\n"))
            {
                continue;
            }

            if (cells.Select(cell => cell.Trim()).SequenceEqual(layout.Names))
            {
                notes.Warn("A row that repeats the header is not imported.", record.Line, []);
                continue;
            }

            Fill(record, cells, fields, layout.Separator, quoting, hasStrayQuote);
            hidden?.Check(record, cells, raw);
            yield return record;
        }
    }

    private static int LineEnds(ReadOnlySpan<char> row) => row.Count('\n') + row.Count('\r') - row.Count("\r\n");

    private static Field?[] FieldsOf(CsvLayout layout, ImportNotes notes)
    {
        var names = layout.Names.Reverse().SkipWhile(name => name.Length == 0).Reverse().ToArray();
        var fields = Array.ConvertAll(names, InputRecord.FieldNamed);
        if (names.Where((_, at) => fields[at] is not null && Array.IndexOf(fields, fields[at]) < at).FirstOrDefault()
            is { } twice)
        {
            throw new UsageException($"The column '{Excerpt(twice)}' is named twice.");
        }

        if (names.Where((name, at) => fields[at] is null).Select(name => $"'{name}'").ToArray() is [_, ..] unknown)
        {
            notes.Warn($"These columns are not imported: {Excerpt(Listed(unknown), QuotationCharactersMax)}.");
        }

        return fields;
    }

    private static void Fill(
        InputRecord record, string[] cells, Field?[] fields, char separator, CsvQuoting quoting, bool hasStrayQuote)
    {
        foreach (var (cell, field) in cells.Zip(fields))
        {
            if (field is { } known)
            {
                record[known] = Encoding.Latin1.GetBytes(cell);
            }
        }

        if (hasStrayQuote)
        {
            record.Fault = "has a quoted cell that is not closed, or has text after its closing quote. "
                + "Write a quote within a cell as two quotes, or add --quoting none if the file has no quoting";
        }
        else if (cells.Skip(fields.Length).Any(cell => cell.Length > 0))
        {
            record.Fault = $"has {cells.Length} cells, but there are {fields.Length} columns. "
                + (quoting == CsvQuoting.None
                    ? $"With --quoting none, no cell can contain '{separator}'"
                    : $"Put a cell that contains '{separator}' in quotes, "
                        + "or add --quoting none if quotes are ordinary characters");
        }
        else if (record[Field.Value] is null && record[Field.Value64] is null)
        {
            record.Fault = $"has no cell for the value. The separator of this file is '{separator}'";
        }
    }

    /// <summary>Ends the parser's reading when a row grows too long, as one with an open quote does.</summary>
    private sealed class RowReader(Stream text) : StreamReader(text, Encoding.Latin1, false, leaveOpen: true)
    {
        private long _read;

        /// <summary>On which the next row begins.</summary>
        public long Line { get; private set; } = 1;

        public void Advance(int lines) => (Line, _read) = (Line + lines, 0);

        public override int Read(char[] buffer, int index, int count)
        {
            if (_read > InputRecord.BytesMax)
            {
                throw InputRecord.TooLong(Line, "A closing quote may be missing, or the file needs --quoting none. ");
            }

            var read = base.Read(buffer, index, count);
            _read += read;
            return read;
        }
    }
}
