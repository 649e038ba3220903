namespace ShardedKv.Manual.Tests;

/// <summary>Where the manual is: every Markdown file of the repository.</summary>
internal static class Pages
{
    private static readonly string[] NotOurs = ["bin", "obj", ".git"];

    public static string Root { get; } = FindRoot();

    /// <summary>The folder of the user's manual.</summary>
    public static string Docs { get; } = Path.Combine(Root, "src", "docs");

    public static IReadOnlyList<string> All { get; } = [.. In(Root).Order(StringComparer.Ordinal)];

    private static IEnumerable<string> In(string folder) => Directory.EnumerateFiles(folder, "*.md")
        .Concat(Directory.EnumerateDirectories(folder).Where(inner => !NotOurs.Contains(Path.GetFileName(inner))).SelectMany(In));

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "ShardedKv.Actors.sln")))
        {
            folder = folder.Parent ?? throw new InvalidOperationException($"ShardedKv.Actors.sln is in no folder above {AppContext.BaseDirectory}");
        }

        return folder.FullName;
    }
}
