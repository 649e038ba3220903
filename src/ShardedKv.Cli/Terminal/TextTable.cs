namespace ShardedKv.Cli.Terminal;

/// <summary>Rows in columns that are as wide as their content.</summary>
internal static class TextTable
{
    /// <summary>A longer cell pushes the rest of its own row aside, and not the whole column.</summary>
    private const int PaddedMax = 48;

    /// <param name="rows">Their cells must be safe to print.</param>
    public static string Of(string[] header, IEnumerable<string[]> rows)
    {
        string[][] all = [header, .. rows];
        int[] widths = [.. header.Select((_, column) => Math.Min(PaddedMax, all.Max(row => row[column].Length)))];
        return string.Concat(all.Select(row =>
            string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd()
            + Environment.NewLine));
    }
}
