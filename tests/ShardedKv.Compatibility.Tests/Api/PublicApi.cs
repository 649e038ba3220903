namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>Compares public APIs in the text form of the PublicAPI files, one line for each type or member.</summary>
/// <remarks>The build fails unless those files match the code, so they stand for the code here.</remarks>
internal static class PublicApi
{
    private const string Removed = "*REMOVED*";

    /// <summary>The lines of both files of each library.</summary>
    public static string[][] Libraries() =>
    [
        .. Directory.GetDirectories(Path.Combine(AppContext.BaseDirectory, "PublicApi"))
            .Select(library => Directory.GetFiles(library).SelectMany(File.ReadLines).ToArray()),
    ];

    /// <summary>The promised lines that no library has any more. A move to another library is no loss.</summary>
    public static string[] Lost(IEnumerable<string> promised, IEnumerable<string[]> libraries)
    {
        var present = libraries
            .SelectMany(lines => lines.Except(Removals(lines)))
            .ToHashSet(StringComparer.Ordinal);
        return [.. promised.Where(line => !present.Contains(line))];
    }

    /// <summary>The shipped lines that a library declares as removed.</summary>
    public static IEnumerable<string> Removals(string[] library) => library
        .Where(line => line.StartsWith(Removed, StringComparison.Ordinal))
        .Select(line => line[Removed.Length..]);
}
