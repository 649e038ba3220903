using System.Text;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>What to import, and what the user has said about its form.</summary>
/// <param name="Open">Opens the input at its beginning.</param>
internal sealed record ImportInput(Func<Stream> Open)
{
    /// <summary>Null: it is detected.</summary>
    public ImportFormat? Format { get; init; }

    /// <summary>For an input without a byte order mark. Null: UTF-8.</summary>
    public Encoding? Encoding { get; init; }

    /// <summary>The names of a CSV file's columns. Null: the file has a header row.</summary>
    public string[]? Columns { get; init; }

    public CsvQuoting Quoting { get; init; }

    /// <summary>Reads the input from its beginning, and blocks while it waits for it.</summary>
    /// <exception cref="UsageException">A row is wrong.</exception>
    /// <exception cref="IOException">The input cannot be read.</exception>
    public IEnumerable<ImportRow> Rows(ImportNotes notes)
    {
        using var input = Open();
        using var text = InputText.Open(input, Encoding, out var head);
        var isJson = InputText.LooksLikeJson(head);
        var isCsv = Format == ImportFormat.Csv || Columns is not null || (Format is null && !isJson);
        if (!isCsv && Quoting != CsvQuoting.Unknown)
        {
            throw new UsageException("--quoting is for CSV, but the input is read as JSON.");
        }

        var records = isCsv ? CsvRecords.Read(text, head, Columns, Quoting, notes) : JsonRecords.Read(text, notes);
        var (meaning, parts) = (new RecordMeaning(Format, isCsv, notes), new PartOrder());
        notes.Format = Format ?? (isCsv ? ImportFormat.Csv : ImportFormat.Json);
        foreach (var record in records)
        {
            var row = meaning.RowOf(record);
            parts.Check(row);
            yield return row;
        }

        parts.CheckEnd();
        meaning.CheckEnd();
    }
}
