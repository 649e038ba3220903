namespace ShardedKv.Manual.Tests;

/// <summary>Names that the examples of a page use without declaring them. They are members of a class named after the
/// page, or after its folder if the page is a README. They are compiled but never run.</summary>
internal static class Givens
{
    /// <returns>The using directives that bring these names into scope.</returns>
    public static IEnumerable<string> Of(string page)
    {
        var name = Path.GetFileName(page) == "README.md"
            ? Path.GetFileName(Path.GetDirectoryName(page)!).Replace("ShardedKv.", "", StringComparison.Ordinal)
            : Path.GetFileNameWithoutExtension(page).Replace("-", "", StringComparison.Ordinal);
        var type = typeof(Givens).Assembly.GetType(
            $"{typeof(Givens).Namespace}.Given.{name}", throwOnError: false, ignoreCase: true);
        return type is null ? [] : [$"static {type.FullName}"];
    }
}
