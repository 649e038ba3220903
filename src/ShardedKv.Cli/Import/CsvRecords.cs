using System.Text;
using CsvHelper;
using ShardedKv.Cli.Terminal;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Cli.Import;

/// <summary>Reads the rows of a CSV file.</summary>
internal static class CsvRecords
{
    private const byte Quote = (byte)'"';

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
        using var reader = CsvReader.Create(text, leaveOpen: true, options: new CsvReaderOptions
        {
            Separator = layout.Separator,
            Mode = quoting == CsvQuoting.None ? CsvMode.NoEscape : CsvMode.Rfc4180,
            HasHeader = false,
            SkipLines = layout.LinesBefore,
            TrimWhitespace = layout.IsPadded && layout.Separator != ' ',
            WhitespaceCharacters = " ",
            TrackLineNumbers = true,
            MaxRecordSize = InputRecord.BytesMax,
        });
        var names = Array.ConvertAll(layout.Names, Encoding.UTF8.GetBytes);
        while (NextRow(reader) is { } cells)
        {
            // Spaces in quotes are data.
            if (cells.All(cell => cell.Length == 0)
                || !reader.RawRecord.ContainsAnyExcept((byte)layout.Separator, (byte)' '))
            {
                continue;
            }

            var record = new InputRecord(reader.LineNumber);
            if (cells.Length == names.Length && cells.Zip(names).All(pair => IsName(pair.First, pair.Second)))
            {
                notes.Warn("A row that repeats the header is not imported.", record.Line, []);
                continue;
            }

            var hasBrokenQuote = quoting != CsvQuoting.None && HasBrokenQuote(reader, layout.IsPadded);
            Fill(record, cells, fields, layout.Separator, quoting, hasBrokenQuote);
            hidden?.Check(record, cells, reader.RawRecord);
            yield return record;
        }
    }

    /// <returns>Null at the end of the file.</returns>
    private static byte[][]? NextRow(CsvReader reader)
    {
        try
        {
            return reader.Read()
                ? [.. Enumerable.Range(0, reader.FieldCount).Select(at => reader.GetSpan(at).ToArray())]
                : null;
        }
        catch (CsvFormatException tooLong)
        {
            // With these options, the reader refuses nothing else.
            throw InputRecord.TooLong(
                tooLong.LineNumber, "A closing quote may be missing, or the file needs --quoting none. ");
        }
    }

    private static bool IsName(ReadOnlySpan<byte> cell, byte[] name) => cell[Ascii.Trim(cell)].SequenceEqual(name);

    /// <summary>Whether a cell begins with a quote, but does not end with its closing quote.</summary>
    /// <remarks>The reader's own report would not do, because it names only the first fault of a row. That can be a
    /// quote within a cell that is not quoted, as in 5" disk, which can only be meant as it stands.</remarks>
    private static bool HasBrokenQuote(CsvReader row, bool isPadded)
    {
        for (var at = 0; at < row.FieldCount; at++)
        {
            var cell = isPadded ? row.GetRawSpan(at).Trim((byte)' ') : row.GetRawSpan(at);
            if (cell is [Quote, .. var rest]
                && (rest is not [.. var inner, Quote] || inner.Count(Quote) != 2 * inner.Count([Quote, Quote])))
            {
                return true;
            }
        }

        return false;
    }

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
        InputRecord record, byte[][] cells, Field?[] fields, char separator, CsvQuoting quoting, bool hasBrokenQuote)
    {
        foreach (var (cell, field) in cells.Zip(fields))
        {
            if (field is { } known)
            {
                record[known] = cell;
            }
        }

        if (hasBrokenQuote)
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
}
