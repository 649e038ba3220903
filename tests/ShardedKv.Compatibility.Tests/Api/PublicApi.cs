namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>Compares public APIs in the text form of the PublicAPI files, one line for each type or member.</summary>
/// <remarks>The build fails unless those files match the code, so they stand for the code here.</remarks>
internal static class PublicApi
{
    private const string Removed = "*REMOVED*";

    /// <summary>Its value is part of its line, and rises with every new feature level.</summary>
    private const string KnownLevel = "const ShardedKv.Core.Groups.FeatureLevels.Known = ";

    /// <summary>
    /// Members that C# cannot declare as they were, because another member now has their signature or the base class
    /// has dropped them. A forwarder takes the same calls. Each pair is a part of the old line and its replacement.
    /// </summary>
    private static readonly (string Was, string Is)[] Forwarded =
    [
        (
            "override ShardedKv.Actors.Journals.SegmentedLogJournal.ReadHighestSequenceNrAsync(",
            "ShardedKv.Actors.Journals.SegmentedLogJournal.ReadHighestSequenceNrAsync("),
        (
            "now, ShardedKv.Core.Sessions.LogTime wallClock)",
            "now, in ShardedKv.Core.Sessions.LogTime wallClock)"),
        (
            "Revision, ShardedKv.Core.Sessions.LogTime LogTime, ShardedKv.Core.Requests.RestoreMark? Restored",
            "Revision, in ShardedKv.Core.Sessions.LogTime LogTime, ShardedKv.Core.Requests.RestoreMark? Restored"),
        (
            "ShardedKv.Core.HandOff.HandOffManifest.Deconstruct(",
            "static ShardedKv.Core.HandOff.HandOffManifestExtensions.Deconstruct("
                + "this ShardedKv.Core.HandOff.HandOffManifest! manifest, "),
    ];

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
        return [.. promised.Where(line => !IsKept(line))];

        bool IsKept(string line) => present.Contains(line)
            || line.StartsWith(KnownLevel, StringComparison.Ordinal)
            || Forwarded.Any(pair => present.Contains(line.Replace(pair.Was, pair.Is, StringComparison.Ordinal)));
    }

    /// <summary>The shipped lines that a library declares as removed.</summary>
    public static IEnumerable<string> Removals(string[] library) => library
        .Where(line => line.StartsWith(Removed, StringComparison.Ordinal))
        .Select(line => line[Removed.Length..]);
}
