using System.Text.RegularExpressions;

namespace ShardedKv.Manual.Tests;

/// <summary>What the pages point to is there.</summary>
public sealed partial class PointerTests
{
    private static readonly string[] Sources = [.. new[] { "src", "tests", "hocon", "deploy" }
        .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Pages.Root, folder), "*", SearchOption.AllDirectories))
        .Select(file => $"/{Path.GetRelativePath(Pages.Root, file).Replace('\\', '/')}")];

    [Fact]
    public void Every_link_leads_to_a_file() => Assert.Empty(Pages.All.SelectMany(page => Link().Matches(File.ReadAllText(page))
        .Select(link => link.Groups[1].Value)
        .Where(link => !Path.Exists(Path.Combine(Path.GetDirectoryName(page)!, link)))
        .Select(link => $"{page}: {link}")));

    [Fact]
    public void Every_link_into_a_page_leads_to_a_heading() => Assert.Empty(Pages.All.SelectMany(page => LinkToHeading().Matches(File.ReadAllText(page))
        .Where(link => !Headings(link.Groups["file"].Value is { Length: > 0 } file ? Path.Combine(Path.GetDirectoryName(page)!, file) : page).Contains(link.Groups["heading"].Value))
        .Select(link => $"{page}: {link}")));

    [Fact]
    public void Every_source_file_that_is_named_by_its_path_is_there() => Assert.Empty(Pages.All.SelectMany(page => SourceFile().Matches(File.ReadAllText(page))
        .Select(file => file.Groups[1].Value)
        .Where(file => !Sources.Any(source => source.EndsWith($"/{file}", StringComparison.Ordinal)))
        .Select(file => $"{page}: {file}")));

    /// <summary>As links name them: in small letters, without punctuation, a hyphen for each space.</summary>
    private static IEnumerable<string> Headings(string page) => Heading().Matches(File.ReadAllText(page))
        .Select(heading => string.Concat(heading.Groups[1].Value.Where(character => char.IsLetterOrDigit(character) || character is ' ' or '-' or '_')).ToLowerInvariant().Replace(' ', '-'));

    [GeneratedRegex(@"^#+ (.+?)\s*$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"\]\((?!https?:)(?<file>[^)#]*)#(?<heading>[^)]+)\)")]
    private static partial Regex LinkToHeading();

    /// <summary>Within the repository, without the place in the page.</summary>
    [GeneratedRegex(@"\]\((?!https?:)([^)#]+)[^)]*\)")]
    private static partial Regex Link();

    /// <summary>In backticks, with a folder.</summary>
    [GeneratedRegex(@"`([\w.-]+/[\w./-]+\.(?:cs|proto|conf|sh))`")]
    private static partial Regex SourceFile();
}
