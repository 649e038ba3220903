namespace ShardedKv.Cli.Import;

/// <summary>What reading an input has shown besides its rows: the format, and what the user has to be told.</summary>
internal sealed class ImportNotes
{
    private readonly OrderedDictionary<string, (string? FirstPlace, long Rows)> _warnings = [];

    public ImportFormat Format { get; set; }

    public IEnumerable<string> Warnings => _warnings.Select(warning => warning.Value switch
    {
        (null, _) => warning.Key,
        (var place, 1) => $"{warning.Key} {place} is the only such row.",
        var (place, rows) => $"{warning.Key} {place} is the first of {rows} such rows.",
    });

    /// <summary>Call it a fixed number of times for an input, or with a constant text.</summary>
    public void Warn(string text) => _warnings[text] = (null, 0);

    /// <param name="text">A constant, so that the rows are counted and not kept.</param>
    public void Warn(string text, long line, ReadOnlySpan<byte> key) =>
        _warnings[text] = _warnings.TryGetValue(text, out var earlier)
            ? (earlier.FirstPlace, earlier.Rows + 1)
            : (ImportRow.PlaceOf(line, key), 1);
}
