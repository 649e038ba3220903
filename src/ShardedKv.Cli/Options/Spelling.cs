namespace ShardedKv.Cli.Options;

/// <summary>Finds the name that a mistyped word probably stands for.</summary>
internal static class Spelling
{
    /// <returns>Null when no name is close.</returns>
    public static string? Nearest(IEnumerable<string> names, string word) => names
        .Where(name => Distance(name, word) <= Math.Min(2, word.TrimStart('-').Length / 2))
        .MinBy(name => Distance(name, word));

    /// <summary>Letters to insert, delete or replace.</summary>
    private static int Distance(string left, string right)
    {
        var row = Enumerable.Range(0, right.Length + 1).ToArray();
        for (var i = 1; i <= left.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                var replaced = diagonal + (left[i - 1] == right[j - 1] ? 0 : 1);
                (diagonal, row[j]) = (row[j], Math.Min(Math.Min(row[j], row[j - 1]) + 1, replaced));
            }
        }

        return row[^1];
    }
}
