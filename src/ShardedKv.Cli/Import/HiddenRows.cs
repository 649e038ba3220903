using ShardedKv.Cli.Export;

namespace ShardedKv.Cli.Import;

/// <summary>Finds rows that two stray quotes may have joined into one, in a file that was written without quoting.
/// </summary>
/// <remarks>Such a file is also valid with quoting, so only its author knows what it means. Files with tabs are often
/// written without quoting and hardly ever have a tab in a cell, so they are refused. Other files are normally quoted,
/// and their cells often contain the separator, so they get a warning.</remarks>
internal sealed class HiddenRows(CsvLayout layout, Field?[] fields, ImportNotes notes)
{
    private const string Choice =
        "If quotes are ordinary characters in this file, add --quoting none. If they enclose cells, add "
        + "--quoting standard";

    /// <summary>A line with fewer separators would lack a key or a value.</summary>
    private readonly int _separatorsMin = Math.Max(
        Array.FindIndex(fields, field => field is Field.Key or Field.Key64),
        Array.FindIndex(fields, field => field is Field.Value or Field.Value64));

    /// <summary>An export is known to be quoted, and so is what a spreadsheet saves of it.</summary>
    private readonly bool _isExport = layout.Names.SequenceEqual(CsvExport.Columns);

    /// <summary>Gives the record a fault, or notes a warning, if its lines could be rows of their own.</summary>
    /// <param name="raw">The record as it stands in the file.</param>
    public void Check(InputRecord record, byte[][] cells, ReadOnlySpan<byte> raw)
    {
        if (_isExport || record.Fault is not null || !cells.Any(SpansRows) || !HasSeveralRows(raw))
        {
            return;
        }

        if (layout.Separator == '\t')
        {
            record.Fault = $"has a cell in quotes that contains what looks like further rows. {Choice}";
        }
        else
        {
            notes.Warn(
                $"Lines that look like rows are read as part of a cell in quotes. {Choice}.",
                record.Line,
                record[Field.Key]);
        }
    }

    private bool SpansRows(byte[] cell) => cell.ContainsAny("\r\n"u8) && cell.Contains((byte)layout.Separator);

    private bool HasSeveralRows(ReadOnlySpan<byte> raw)
    {
        var rows = 0;
        foreach (var line in raw.SplitAny("\r\n"u8))
        {
            rows += raw[line].Count((byte)layout.Separator) >= _separatorsMin ? 1 : 0;
        }

        return rows > 1;
    }
}
